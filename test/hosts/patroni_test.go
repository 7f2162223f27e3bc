// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// patroni is configured with the lowest timeouts that its manual allows. Like the gausskit cluster,
// it has a synchronous standby.
type patroni struct{}

const patroniConfig = `scope: orders
name: %[1]s
restapi: {listen: "%[2]s:8008", connect_address: "%[2]s:8008"}
etcd3: {hosts: "10.77.0.1:2379,10.77.0.2:2379,10.77.0.3:2379"}
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 1
    retry_timeout: 3
    maximum_lag_on_failover: 1048576
    synchronous_mode: true
    postgresql: {use_pg_rewind: true}
  initdb: [{encoding: UTF8}, data-checksums]
postgresql:
  listen: "%[2]s:5432"
  connect_address: "%[2]s:5432"
  data_dir: %[3]s/data
  bin_dir: %[4]s
  pgpass: %[3]s/pgpass
  authentication:
    replication: {username: replicator, password: rep-pass}
    superuser: {username: postgres, password: patroni}
  pg_hba:
  - host replication replicator 10.77.0.0/24 md5
  - host all all 10.77.0.0/24 md5
  parameters: {unix_socket_directories: '%[3]s'}
`

func (patroni) install(l *lab) {
	_, err := exec.LookPath("patroni")
	l.Must(err)
	for _, h := range l.Hosts {
		l.MustRun(exec.Command("chown", "postgres:", h.Dir))
		l.WriteFile(h.File, fmt.Sprintf(patroniConfig, h.Name, h.Addr, h.Dir, fixture.Postgres(l).Dir), 0o644) // the passwords are test values from this source file
	}
	l.Launch = func(h *host) *exec.Cmd {
		cmd := h.Command(l.Context(), "setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "patroni", h.File)
		cmd.Dir, cmd.Env = h.Dir, []string{"PATH=/usr/local/bin:/usr/bin:/bin", "LC_ALL=C.UTF-8", "HOME=" + h.Dir}
		return cmd
	}
}

// replace restarts Patroni while the cluster is paused. Without the pause, Patroni would stop the
// database when it exits.
func (p patroni) replace(l *lab, h *host) {
	p.pause(l, true)
	l.Stop(syscall.SIGTERM, h)
	l.Start(h)
	l.awaitFullRedundancy()
	p.pause(l, false)
}

// pause pauses or resumes the cluster, and waits until all members have seen the change.
func (p patroni) pause(l *lab, on bool) {
	_, err := p.request(l.Hosts[0], http.MethodPatch, "/config", fmt.Sprintf(`{"pause": %t}`, on))
	l.Must(err)
	for _, h := range l.Hosts {
		l.Until(h.Name+" to see the pause", func() bool {
			text, err := p.request(h, http.MethodGet, "/patroni", "")
			return err == nil && strings.Contains(text, `"pause": true`) == on
		})
	}
}

func (p patroni) switchOver(l *lab, from *host) {
	_, err := p.request(from, http.MethodPost, "/switchover", `{"leader": "`+from.Name+`"}`)
	if err != nil { // under load, Patroni's API stops waiting before the switchover is complete
		l.Note("%v", err)
		l.Until("Patroni's switchover", func() bool { return l.primaryAmong(l.Others(from)) != nil })
	}
}

func (patroni) request(h *host, method, path, body string) (string, error) {
	req, err := http.NewRequest(method, "http://"+h.Addr+":8008"+path, bytes.NewReader([]byte(body)))
	if err != nil {
		return "", err
	}
	req.Close = true
	answer, err := (&http.Client{Timeout: time.Minute}).Do(req)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, path, answer.Status, text)
	}
	return string(text), err
}

// calm returns the duration of three Patroni loop cycles. This gives a new primary time to choose a
// synchronous standby, without which Patroni cannot fail over.
func (patroni) calm() time.Duration { return 3 * time.Second }

func (patroni) user() (name, password, database string) { return "postgres", "patroni", "postgres" }
