// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/member"
)

// localMember reads the member file, for commands that use this host's database server.
func (p *program) localMember(cmd *cobra.Command) (member.Config, error) {
	cfg, err := p.localFile(cmd)
	if err == nil && cfg.Witness {
		return cfg, usage(fmt.Errorf("%s is a witness and has no database server", cfg.Name))
	}
	return cfg, err
}

// localFile reads the file of this host's member or witness.
func (p *program) localFile(cmd *cobra.Command) (member.Config, error) {
	if err := p.options.complete(cmd, p.env); err != nil {
		return member.Config{}, err
	}
	cfg, err := member.Load(cmp.Or(p.options.config, defaultConfig))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return cfg, usage(fmt.Errorf("%w; run this command on a member's host, and use -c only to name the member file", err))
	case err != nil:
		return cfg, configUsage(err)
	case p.options.cluster != "" && p.options.cluster != cfg.Cluster:
		return cfg, usage(fmt.Errorf("the member file belongs to cluster %s, not to %s", cfg.Cluster, p.options.cluster))
	}
	return cfg, nil
}

// currentStatus opens the store and reads the status of the selected cluster.
func (p *program) currentStatus(cmd *cobra.Command) (status ha.ClusterStatus, err error) {
	if err := p.find(cmd); err != nil {
		return status, err
	}
	err = p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) (err error) {
		status, err = p.readStatus(ctx, store)
		return err
	})
	return status, err
}

// addressesOf returns the address of the named member's server, or of all servers if name is empty.
func addressesOf(s *ha.ClusterStatus, name ha.MemberID) (addresses []string, err error) {
	for _, m := range s.Members {
		if m.Status.Address != "" && (name == "" || m.Name == name) {
			addresses = append(addresses, m.Status.Address)
		}
	}
	if len(addresses) == 0 {
		return nil, refusedf("cluster %s has no member %s", s.Cluster, cmp.Or(name, "yet"))
	}
	return addresses, nil
}

// clientCommands is "gausskit dsn" and "gausskit sql".
type clientCommands struct {
	*program
}

func (p *clientCommands) dsnCommand() *cobra.Command {
	var dsn member.DSN
	var target driver
	local, uri := false, false
	cmd := &cobra.Command{
		Use:   "dsn [MEMBER]",
		Short: "Print a connection string for the cluster or for one member",
		Long: "Print a connection string without a password. By default it lists all members and makes the client choose the\n" +
			"primary, so it stays valid after a failover. If the member file has tls, the string also makes the client verify the server.\n\n" +
			"Use --driver for applications. With libpq (psql, gsql, psycopg) or jdbc, the string has the timeouts that detect a lost\n" +
			"host; JDBC's socketTimeout must exceed your longest query. Go's drivers reject those timeouts; give pgx one for each query.",
		Example: "  gausskit dsn -d orders -U app --driver libpq\n  gausskit dsn m2 --uri\n  pg_dump \"$(gausskit dsn --local -d orders)\"",
		Args:    count(0, 1, "at most one member"),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := ha.MemberID(strings.ToLower(strings.Join(args, "")))
			if err := target.validate(); err != nil {
				return usage(err)
			}
			openGauss := false
			switch {
			case local && target == driverJDBC:
				return usage(errors.New("--local cannot be combined with --driver jdbc, because JDBC cannot use a Unix socket"))
			case local && name != "":
				return usage(errors.New("--local cannot be combined with a member's name"))
			case local:
				cfg, err := p.localMember(cmd)
				if err != nil {
					return err
				}
				own := cfg.LocalDSN()
				dsn = member.DSN{Addresses: own.Addresses, Database: cmp.Or(dsn.Database, own.Database), User: cmp.Or(dsn.User, own.User)}
			default:
				status, err := p.currentStatus(cmd)
				if err != nil {
					return err
				}
				if dsn.Addresses, err = addressesOf(&status, name); err != nil {
					return err
				}
				dsn.Writable, dsn.RootCert = name == "", cmp.Or(dsn.RootCert, p.rootCert)
				openGauss = runsOpenGauss(&status)
			}
			text, asURI := target.format(dsn, openGauss)
			if target.verifiesOnlyCA(dsn, openGauss) {
				defer fmt.Fprintln(p.errOut, onlyCAAdvice)
			}
			if p.options.output == outputJSON {
				return p.writeJSON(map[string]any{"dsn": text, "uri": asURI, "addresses": dsn.Addresses})
			} else if uri {
				text = asURI
			}
			if advice := target.lostHostAdvice(); advice != "" && dsn.Writable && p.screen.out {
				defer fmt.Fprintln(p.errOut, advice)
			}
			_, err := fmt.Fprintln(p.out, plain(text))
			return err
		},
	}
	f := cmd.Flags()
	f.StringVarP(&dsn.Database, "dbname", "d", "", "`name` of the database")
	f.StringVarP(&dsn.User, "user", "U", "", "`name` of the database user")
	f.StringVar(&dsn.RootCert, "ca", "", "`path` of the CA certificate on the client's host (default: tls.ca of the member file)")
	f.StringVar((*string)(&target), "driver", "", "`name` of the application's driver: libpq, jdbc or go")
	f.BoolVar(&local, "local", false, "print the superuser's connection to the Unix socket of this host's server")
	f.BoolVar(&uri, "uri", false, "print a postgresql:// URI instead of keywords and values")
	return cmd
}

func (p *clientCommands) sqlCommand() *cobra.Command {
	var database, user string
	cmd := &cobra.Command{
		Use:   "sql [STATEMENT] [-- OPTION...]",
		Short: "Run psql or gsql on this host's server as the superuser, or on the primary as another user",
		Long: "Run a statement, or start an interactive session, with psql (gsql for openGauss). Options after -- go to that program.\n\n" +
			"By default the command connects to this host's server as the superuser. This needs no password and no store, but you\n" +
			"must be root or the server's user. On a standby the session is read-only.\n\n" +
			"With --user it connects to the primary over the network. The client gets the password from setup.roles in the member file.\n" +
			"gsql gets it only for a statement or a file (-f), and otherwise asks for it.",
		Example: "  gausskit sql\n  gausskit sql -U app -d orders 'SELECT count(*) FROM items'\n  gausskit sql -d orders -- -f schema.sql",
		RunE: func(cmd *cobra.Command, args []string) error {
			statements := len(args)
			if dash := cmd.ArgsLenAtDash(); dash >= 0 {
				statements = dash
			}
			switch {
			case statements > 1:
				return usage(errors.New("put the statement in quotes, so that it is one argument"))
			case p.options.output == outputJSON:
				return usage(errors.New("gausskit sql has no JSON output; use the client's own options, as in: gausskit sql STATEMENT -- -At"))
			case statements == 1:
				args = append([]string{"-c"}, args...)
			}
			cfg, err := p.localMember(cmd)
			if err != nil {
				return err
			}
			to := cfg.LocalDSN()
			to.Database = cmp.Or(database, to.Database)
			if user != "" && user != to.User {
				status, err := p.statusWithPrimary(cmd)
				if err != nil {
					return err
				}
				if to.Addresses, err = addressesOf(&status, status.Primary); err != nil {
					return err
				}
				to.User = user
			}
			return p.runClient(cmd.Context(), &cfg, to, args)
		},
	}
	cmd.Flags().StringVarP(&database, "dbname", "d", "", "`name` of the database (default postgres)")
	cmd.Flags().StringVarP(&user, "user", "U", "", "connect to the primary as the database user with this `name`")
	return cmd
}

// statusWithPrimary is like currentStatus, but fails if the cluster has no primary.
func (p *program) statusWithPrimary(cmd *cobra.Command) (ha.ClusterStatus, error) {
	status, err := p.currentStatus(cmd)
	if err == nil && status.Primary == "" {
		err = refusedf("cluster %s has no primary", status.Cluster)
	}
	return status, err
}

func (p *clientCommands) runClient(ctx context.Context, cfg *member.Config, to member.DSN, args []string) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	client, err := cfg.SQLClient(ctx, to, args...)
	if err != nil {
		return configUsage(err)
	}
	// Ctrl-C cancels the client's current statement, and must not end this process.
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	client.Stdout, client.Stderr = p.out, p.errOut
	if client.Stdin == nil { // gsql may read its password there
		client.Stdin = p.in
	}
	if err := client.Run(); err != nil {
		return fmt.Errorf("%s: %w", client.Path, err)
	}
	return nil
}
