// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tools

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/user"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

// gsql is the client. It supports -p port, -d, -h, -U, -W, --pipeline, and -c for a statement; without -c it
// runs the statements on standard input. It prints only rows, as with -t -A.
func gsql(argv []string, stdout, stderr io.Writer) int {
	o := map[string]string{"h": os.Getenv("PGHOST"), "p": "5432"}
	for i := 1; i < len(argv); i++ {
		a := strings.TrimLeft(argv[i], "-")
		if a == "pipeline" {
			password, _ := bufio.NewReader(os.Stdin).ReadString('\n') // an empty password is rejected
			o["W"] = strings.TrimSuffix(password, "\n")
			continue
		}
		if !strings.Contains("hpdUWcfvP", a[:1]) {
			continue
		}
		if len(a) > 1 {
			o[a[:1]] = a[1:]
			continue
		}
		if i+1 == len(argv) || argv[i+1] == "-" {
			fmt.Fprintf(stderr, "gsql: The option '-%s' need a parameter.\n", a)
			return 1
		}
		i++
		if a != "v" { // variables set with -v are ignored
			o[a] = argv[i]
		}
	}
	text := o["c"]
	if text == "" {
		b, err := io.ReadAll(os.Stdin)
		if err != nil {
			fmt.Fprintf(stderr, "gsql: %v\n", err)
			return 1
		}
		text = string(b)
	}
	name := o["U"]
	if u, err := user.Current(); err == nil && name == "" {
		name = u.Username
	}
	cfg, err := gausspgx.ParseConfig(fmt.Sprintf("host='%s' port=%s user='%s' dbname=postgres sslmode=disable application_name=gsql", o["h"], o["p"], name))
	if err == nil {
		cfg.Password = o["W"]
		cfg.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { fmt.Fprintf(stderr, "%s:  %s\n", n.Severity, n.Message) }
		err = query(&cfg.Config, text, stdout)
	}
	if pg, ok := err.(*pgconn.PgError); ok {
		fmt.Fprintf(stderr, "%s:  %s\n", pg.Severity, pg.Message)
		return 1
	}
	if err != nil {
		fmt.Fprintf(stderr, "gsql: %v\n", err)
		return 2
	}
	return 0
}

func query(cfg *pgconn.Config, text string, stdout io.Writer) error {
	ctx := context.Background()
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, text).ReadAll()
	for _, r := range results {
		if len(r.FieldDescriptions) == 0 && !r.CommandTag.Select() && r.Err == nil {
			fmt.Fprintln(stdout, r.CommandTag)
		}
		for _, row := range r.Rows {
			for i, v := range row {
				if i > 0 {
					fmt.Fprint(stdout, "|")
				}
				fmt.Fprintf(stdout, "%s", v)
			}
			fmt.Fprintln(stdout)
		}
	}
	return err
}
