// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// notSending returns the error for a standby that cannot connect. The server's state says only "Disconnected"; the
// reason is in its log.
func (in *instance) notSending(up ha.Upstream, s HAState) error {
	file := in.conf.CollectorFile()
	if file == "" {
		file = in.dir.RunPath(logName)
	}
	reason := lastConnectError(engine.ReadLogEnd(file, 0))
	if reason != "" {
		reason = "; the WAL receiver's last error: " + reason
	}
	return fmt.Errorf("upstream %s at %s is not sending WAL: %s, %s%s", up.Member, up.Address, s.State, s.Detail, reason)
}

// lastConnectError returns why the WAL receiver last failed to connect, or "" if it has connected since
// (libpqwalreceiver.cpp: libpqrcv_connect). It omits the connection string.
func lastConnectError(log string) (reason string) {
	for line := range strings.Lines(log) {
		if _, rest, failed := strings.Cut(line, "walreceiver could not connect to the remote server"); failed {
			_, rest, _ = strings.Cut(rest, " : ")
			reason = strings.Join(strings.Fields(rest), " ")
		} else if strings.Contains(line, "Connected to remote server") {
			reason = ""
		}
	}
	return reason
}
