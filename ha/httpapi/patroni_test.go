// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"net/http"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestPatroniRoutes(t *testing.T) {
	inLab(t, 3, nil, func(l *lab) {
		old, next := l.status().Primary, l.standby()
		var before, after [][]any
		l.ask(old, readerToken, http.MethodGet, "/history", "", &before)
		var result any
		l.ask(old, operatorToken, http.MethodPost, "/api/v1/clusters/orders/orders", `{"kind": "switchover", "to": "`+string(next)+`"}`, &result)
		l.eventually("the roles in /cluster", func() bool {
			var cluster struct{ Members []struct{ Name, Role string } }
			l.ask(old, readerToken, http.MethodGet, "/cluster", "", &cluster)
			roles := map[ha.MemberID]string{}
			for _, m := range cluster.Members {
				roles[ha.MemberID(m.Name)] = m.Role
			}
			return roles[next] == "leader" && roles[old] == "sync_standby"
		})
		if l.ask(old, readerToken, http.MethodGet, "/history", "", &after); len(after) != len(before)+1 || after[len(before)][4] != string(next) {
			l.Errorf("/history was %v and is %v", before, after)
		}
		for name, role := range map[ha.MemberID]string{old: "replica", next: "master"} {
			var got struct{ Role, State string }
			if l.ask(name, readerToken, http.MethodGet, "/patroni", "", &got); got.Role != role || got.State != "running" {
				l.Errorf("/patroni of %s: %+v", name, got)
			}
		}
		for _, path := range []string{"/patroni", "/cluster", "/history"} {
			if status := l.ask(old, "", http.MethodGet, path, "", &result); status != http.StatusUnauthorized {
				l.Errorf("%s without a token: status %d; want StatusUnauthorized", path, status)
			}
		}
	})
}
