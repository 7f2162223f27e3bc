// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package sites_test

import (
	"errors"
	"fmt"
	"net/url"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

// sql runs statements on a member's server as the role app.
func (s *site) sql(name ha.MemberID) untidy.SQL {
	return func(database, statements string) (string, error) {
		address := s.machines[name].host.Address()
		conn, err := gausspgx.Connect(s.Context(), fmt.Sprintf("postgres://%s@%s/%s?sslmode=disable", url.UserPassword("app", password), address, database))
		if err != nil {
			return "", err
		}
		results, err := conn.PgConn().Exec(s.Context(), statements).ReadAll()
		value := ""
		for _, result := range results {
			if len(result.Rows) > 0 {
				value = string(result.Rows[0][0])
			}
		}
		return value, errors.Join(err, conn.Close(s.Context()))
	}
}

// createData creates the untidy database, which only real servers can hold.
func (s *site) createData(primary ha.MemberID) {
	s.Helper()
	if s.IsOpenGauss() {
		s.Must(s.Tables.Create(s.sql(primary)))
	}
}

// checkData changes every table of the untidy database, and waits until all running servers of both sites have the same rows.
func (s *site) checkData(primary ha.MemberID, other *site) {
	s.Helper()
	if !s.IsOpenGauss() {
		return
	}
	s.Must(s.Tables.Change(s.sql(primary), 1))
	want, err := s.Tables.Digest(s.sql(primary))
	s.Must(err)
	for _, at := range []*site{s, other} {
		for name, m := range at.machines {
			if m.node != nil {
				s.Await(fmt.Sprintf("the untidy database on %s/%s", at.name, name), func() error { return s.Tables.Check(at.sql(name), want) })
			}
		}
	}
}
