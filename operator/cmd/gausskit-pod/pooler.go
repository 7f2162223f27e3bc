// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/operator/internal/podfs"
)

const (
	poolerINI   = "/tmp/pgbouncer.ini"
	poolerUsers = "/tmp/users.txt"
	// poolerConsole has a user name that no role of the spec can have.
	poolerConsole = "host=/tmp port=5432 user=gausskit dbname=pgbouncer"
	// consoleTimeout also limits how long a transaction can delay the end of a replaced proxy.
	consoleTimeout = 30 * time.Second
)

const poolerSettings = `[databases]
* = host=127.0.0.1 port=%d
[pgbouncer]
listen_addr = *
listen_port = 5432
unix_socket_dir = /tmp
pool_mode = transaction
default_pool_size = %d
max_client_conn = %d
server_login_retry = 1
ignore_startup_parameters = extra_float_digits
log_connections = 0
log_disconnections = 0
admin_users = gausskit
auth_type = scram-sha-256
auth_file = ` + poolerUsers + `
client_tls_sslmode = require
client_tls_ca_file = ` + podfs.Config + "/" + podfs.Authority + `
client_tls_cert_file = ` + podfs.Config + "/" + podfs.Certificate + `
client_tls_key_file = ` + podfs.Config + "/" + podfs.Key + `
server_tls_sslmode = verify-ca
server_tls_ca_file = ` + podfs.Config + "/" + podfs.Authority + "\n"

// child is a running program. It ends with the container at the latest.
type child struct {
	process *os.Process
	exited  chan struct{}
}

func startChild(cmd *exec.Cmd) (*child, error) {
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	c := &child{cmd.Process, make(chan struct{})}
	go func() {
		defer close(c.exited)
		_ = cmd.Wait() // the program logs the cause
	}()
	return c, nil
}

func (c *child) runs() bool {
	select {
	case <-c.exited:
		return false
	default:
		return true
	}
}

func (c *child) stop() {
	_ = c.process.Signal(os.Interrupt) // it may have exited
	<-c.exited
}

// pooler runs PgBouncer, and "gausskit proxy" between it and the members.
type pooler struct {
	password       string // for the console
	applied        podfs.Pooler
	bouncer, proxy *child
	port           int // of the proxy
}

// passOnFileLimit gives child processes the limit of open files to which Go has raised its own. They would otherwise
// get the container's soft limit, usually 1,024, and PgBouncer does not raise it.
func passOnFileLimit() error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return err
	}
	return syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)
}

// runPooler follows the Secret until ctx is done, and then lets PgBouncer finish the open transactions.
func runPooler(ctx context.Context, _ options) error {
	p := &pooler{password: rand.Text()}
	err := awaitOwnFiles(ctx)
	if err == nil {
		err = p.update(ctx)
	}
	if err != nil {
		return err
	}
	if err := passOnFileLimit(); err != nil {
		slog.Warn("the pooler may accept fewer clients than maxClients", "error", err)
	}
	if p.bouncer, err = startChild(exec.Command("pgbouncer", poolerINI)); err != nil {
		return err
	}
	for {
		select {
		case <-ctx.Done():
			p.bouncer.stop()
			p.proxy.stop()
			return nil
		case <-p.bouncer.exited:
			return errors.New("pgbouncer has exited")
		case <-time.After(time.Second):
			if err := p.update(ctx); err != nil {
				slog.Warn("cannot apply the pooler's configuration; retrying", "error", err)
			}
		}
	}
}

// update applies a changed Secret, and replaces a proxy that has exited. A proxy's list of members is fixed, so a new
// list gets a second proxy, to which PgBouncer moves between transactions.
func (p *pooler) update(ctx context.Context) error {
	var want podfs.Pooler
	text, err := os.ReadFile(filepath.Join(podfs.Config, podfs.PoolerFile))
	if err := cmp.Or(err, json.Unmarshal(text, &want)); err != nil {
		return err
	}
	if old := p.proxy; old == nil || !old.runs() || !slices.Equal(want.Members, p.applied.Members) {
		if err := p.startProxy(want.Members); err != nil {
			return err
		}
		if old != nil {
			defer p.retire(ctx, old)
		}
	}
	if reflect.DeepEqual(want, p.applied) {
		return nil
	}
	err = writeAtOnce(poolerUsers, fmt.Appendf(nil, "\"gausskit\" %q\n%s", p.password, want.Users))
	if err == nil {
		err = writeAtOnce(poolerINI, fmt.Appendf(nil, poolerSettings, p.port, want.PoolSize, want.MaxClients))
	}
	if err == nil && p.bouncer != nil {
		err = p.console(ctx, reload)
	}
	if err == nil {
		p.applied = want
	}
	return err
}

// startProxy returns once a new proxy listens, on the port that the current one does not use.
func (p *pooler) startProxy(members []string) error {
	port := 5000
	if p.port == port {
		port++
	}
	address := fmt.Sprint("127.0.0.1:", port)
	cmd := exec.Command(podfs.Gausskit, append([]string{"proxy", "--read=off", "--write=" + address, "--pgbouncer=" + poolerConsole}, members...)...)
	cmd.Env = append(os.Environ(), "PGPASSWORD="+p.password)
	proxy, err := startChild(cmd)
	if err != nil {
		return err
	}
	for ; proxy.runs(); time.Sleep(50 * time.Millisecond) {
		if conn, err := net.DialTimeout("tcp", address, time.Second); err == nil {
			p.proxy = proxy
			p.port = port
			p.applied = podfs.Pooler{Members: members}
			_ = conn.Close() // nothing was sent
			return nil
		}
	}
	return errors.New("gausskit proxy has exited")
}

// retire stops a proxy once PgBouncer has closed its connections to it. The command WAIT_CLOSE cannot be used for that: while a
// database is paused, it returns at once, or crashes PgBouncer.
func (p *pooler) retire(ctx context.Context, proxy *child) {
	err := p.console(ctx, func(ctx context.Context, conn *pgconn.PgConn) error {
		return awaitZero(ctx, conn, "SHOW SERVERS", "close_needed", consoleTimeout)
	})
	if err != nil {
		slog.Warn("ending the transactions that began before the members changed", "error", err)
	}
	proxy.stop()
}

// reload first waits for PgBouncer's logins to the server. It rejects clients for a second after a reload has interrupted one.
func reload(ctx context.Context, conn *pgconn.PgConn) error {
	_ = awaitZero(ctx, conn, "SHOW POOLS", "sv_login", 3*time.Second) // the next command reports a broken session
	return conn.Exec(ctx, "RELOAD").Close()
}

// console runs work in a session with PgBouncer's admin console.
func (p *pooler) console(ctx context.Context, work func(context.Context, *pgconn.PgConn) error) error {
	ctx, cancel := context.WithTimeout(ctx, consoleTimeout)
	defer cancel()
	conn, err := pgconn.Connect(ctx, poolerConsole+" password="+p.password)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return work(ctx, conn)
}

// awaitZero repeats a command until a column is 0 in all rows.
func awaitZero(ctx context.Context, conn *pgconn.PgConn, command, column string, timeout time.Duration) error {
	for end := time.Now().Add(timeout); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		results, err := conn.Exec(ctx, command).ReadAll()
		if err != nil {
			return fmt.Errorf("%s: %w", command, err)
		}
		nonzero := slices.ContainsFunc(results, func(r *pgconn.Result) bool {
			i := slices.IndexFunc(r.FieldDescriptions, func(f pgconn.FieldDescription) bool { return f.Name == column })
			return i >= 0 && slices.ContainsFunc(r.Rows, func(row [][]byte) bool { return string(row[i]) != "0" })
		})
		if !nonzero {
			return nil
		}
	}
	return fmt.Errorf("%s: %s is not 0 after %s", command, column, timeout)
}

// writeAtOnce keeps a reader from seeing part of a file.
func writeAtOnce(name string, text []byte) error {
	if err := os.WriteFile(name+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}
