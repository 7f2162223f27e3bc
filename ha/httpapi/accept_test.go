// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"net/http"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestAcceptAndRevoke(t *testing.T) {
	inLab(t, 3, nil, func(l *lab) {
		const accept, revoke = `{"code": "disk-low", "reason": "small volume"}`, `{"code": "disk-low", "revoke": true}`
		l.nodes["m1"].Warn(ha.AlarmDiskLow, "low")
		l.eventually("the alarm", func() bool { a := l.status().ActiveAlarms(); return len(a) == 1 && a[0].Code == ha.AlarmDiskLow })
		for _, c := range []struct {
			token, body      string
			status, accepted int
		}{
			{readerToken, accept, http.StatusForbidden, 0},
			{operatorToken, revoke, http.StatusConflict, 0},
			{operatorToken, accept, http.StatusOK, 1},
			{operatorToken, accept, http.StatusOK, 1},
			{operatorToken, revoke, http.StatusOK, 0},
		} {
			var answer any
			status := l.ask("m2", c.token, http.MethodPost, "/api/v1/clusters/orders/acceptances", c.body, &answer)
			if got := l.status().Accepted; status != c.status || len(got) != c.accepted {
				l.Errorf("POST %s = %d %v, leaving %v, want %d and %d acceptances", c.body, status, answer, got, c.status, c.accepted)
			}
		}
	})
}
