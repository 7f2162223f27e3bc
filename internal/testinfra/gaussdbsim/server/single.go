// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"bufio"
	"fmt"
	"io"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
)

// Single implements "gaussdb --single". It runs each input line as the initial user, accepts no
// connections, and ends with a checkpoint. It prints errors and continues, and its exit status does
// not reflect them.
func Single(o Options, in io.Reader, stdout, stderr io.Writer) int {
	fatal := func(err error) int {
		fmt.Fprintf(stderr, " 0 [BACKEND] FATAL:  %v\n", err)
		return 1
	}
	lock, err := datadir.Dir(o.Dir).LockServer()
	if err != nil {
		return fatal(err)
	}
	defer lock.Close()
	s, err := open(o, stderr)
	if err != nil {
		return fatal(err)
	}
	defer s.log.Close()
	s.mu.mode, s.mu.phase = opengauss.ModeNormal, steady
	c := newSession(s, nil, nil)
	c.sysadmin, c.settings["synchronous_commit"] = true, "local"
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		fmt.Fprint(stdout, "backend> ")
		if err := c.line(lines.Text(), stdout); err != nil {
			c.rollback()
			fmt.Fprintf(stderr, " 0 [BACKEND] ERROR:  %v\n", err)
		}
	}
	if err := lines.Err(); err != nil {
		return fatal(err)
	}
	if err := s.saveControl(opengauss.ControlShutDown); err != nil {
		return fatal(err)
	}
	return 0
}

// line runs the statements of a line and shows their rows.
func (c *session) line(text string, out io.Writer) error {
	stmts, err := sql.Parse(text)
	if err != nil {
		return err
	}
	for _, st := range stmts {
		ctx := c.statement(text)
		res, err := c.dispatch(ctx, st, nil, nil)
		if err != nil {
			return err
		}
		for _, row := range res.Rows {
			for i, v := range row {
				fmt.Fprintf(out, "\t%2d: %s = \"%v\"\n", i+1, res.Fields[i].Name, v)
			}
			fmt.Fprint(out, "\t----\n")
		}
		if err := c.finish(ctx); err != nil {
			return err
		}
	}
	return nil
}
