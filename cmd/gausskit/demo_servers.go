// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

func demoName(i int) ha.MemberID { return ha.MemberID("m" + strconv.Itoa(i+1)) }

func (d *demo) connect(ctx context.Context, name ha.MemberID) (*pgx.Conn, error) {
	for i, port := range d.database {
		if demoName(i) == name {
			return gausspgx.Connect(ctx, fmt.Sprintf("postgresql://demo:%s@127.0.0.1:%d/demo?sslmode=disable&connect_timeout=60", d.password, port))
		}
	}
	return nil, fmt.Errorf("the demo has no member %s", name)
}

func (d *demo) insert(ctx context.Context, on ha.MemberID, row int) error {
	conn, err := d.connect(ctx, on)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	if row == 0 {
		// On openGauss, even a database's owner cannot create tables in the schema public.
		if _, err := conn.Exec(ctx, "CREATE SCHEMA shop; CREATE TABLE shop.orders (id int)"); err != nil {
			return err
		}
	}
	_, err = conn.Exec(ctx, "INSERT INTO shop.orders VALUES ($1)", row)
	return err
}

func (d *demo) count(ctx context.Context, on ha.MemberID) (rows int, err error) {
	conn, err := d.connect(ctx, on)
	if err != nil {
		return 0, err
	}
	defer conn.Close(ctx)
	err = conn.QueryRow(ctx, "SELECT count(*) FROM shop.orders").Scan(&rows)
	return rows, err
}

func (d *demo) kill(name ha.MemberID) error { return d.signalServer(name, syscall.SIGKILL) }

func (d *demo) signalServer(name ha.MemberID, signal syscall.Signal) error {
	dataDir := filepath.Join(d.dir, string(name))
	text, err := os.ReadFile(filepath.Join(dataDir, "postmaster.pid"))
	if err != nil {
		return err
	}
	first, _, _ := strings.Cut(string(text), "\n")
	pid, err := strconv.Atoi(first)
	if err != nil || pid <= 0 {
		return fmt.Errorf("postmaster.pid in %s has the process ID %q", dataDir, first)
	}
	// The PID file may be stale, so check that the process is this server. Its working directory
	// would show that too, but root cannot read that link in an unprivileged container.
	args, err := os.ReadFile("/proc/" + first + "/cmdline")
	if !strings.Contains(string(args), filepath.Join(filepath.Base(d.dir), string(name))) {
		return errors.Join(fmt.Errorf("process %d is not the server of %s", pid, dataDir), err)
	}
	return syscall.Kill(pid, signal)
}
