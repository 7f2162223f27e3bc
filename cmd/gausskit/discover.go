// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/ha/topology/opengauss"
	"github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/ha/topology/render"
	"github.com/gausskit/gausskit/internal/format/plaintext"
)

const (
	mostPorts         = 100
	mostPasswordBytes = 4096
)

// discoverCommand is "gausskit discover".
type discoverCommand struct {
	*program

	user, passwordFile string
	networks, ports    []string
	timeout            time.Duration
	check              bool
}

func (p *discoverCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "discover ADDRESS...",
		Short: "Show the topology and problems of any PostgreSQL, openGauss, MySQL or MariaDB cluster",
		Long: "Find a cluster from the address (host:port) of any member, and show its replication tree, its problems,\n" +
			"and what a failover would do.\n" +
			"The command changes nothing, and needs no configuration, store or agent. The password comes from\n" +
			"--password-file, PGPASSWORD or ~/.pgpass, or for MySQL from MYSQL_PWD or ~/.my.cnf. -o also accepts mermaid\n" +
			"and svg.",
		Example: "  gausskit discover db1:5432 -U monitor\n  gausskit discover localhost:5432 --ports 5433-5435   # several servers on one host\n" +
			"  gausskit discover db1:3306 -o svg > cluster.svg",
		RunE: func(cmd *cobra.Command, addresses []string) error {
			ctx, stop := interruptible(cmd.Context())
			defer stop()
			return p.discover(ctx, addresses)
		},
	}
	cmd.Flags().StringVarP(&p.user, "user", "U", "", "database user `name` (default: $PGUSER, the user in ~/.my.cnf, or your login)")
	cmd.Flags().StringVar(&p.passwordFile, "password-file", "", "`file` that contains only the password")
	cmd.Flags().StringSliceVar(&p.networks, "allow", nil,
		"connect to discovered servers only in these `networks`, such as 10.1.0.0/16 (default: private networks)")
	cmd.Flags().StringSliceVar(&p.ports, "ports", nil,
		"`ports` to try for PostgreSQL standbys that listen on a different port than their upstream, such as 5433-5435")
	cmd.Flags().DurationVar(&p.timeout, "timeout", 1500*time.Millisecond, "how long to wait for each server")
	cmd.Flags().BoolVar(&p.check, "check", false, "exit with code 7 if there is a warning or a critical problem")
	return cmd
}

func (p *discoverCommand) discover(ctx context.Context, arguments []string) (err error) {
	var failover *recovery.Plan // nil if gausskit would not replace the primary
	text := func(w io.Writer, s topology.Snapshot, problems []topology.Problem) error {
		err := render.Text(w, s, problems)
		if err == nil && failover != nil {
			fmt.Fprintln(w, "\nWith gausskit monitor, and a fence hook unless replication is strictly synchronous:")
			p.writePrediction(failover)
		}
		return err
	}
	write := map[string]func(io.Writer, topology.Snapshot, []topology.Problem) error{
		outputTable: text, "text": text, "mermaid": render.Mermaid, "svg": render.SVG,
		outputJSON: func(_ io.Writer, s topology.Snapshot, problems []topology.Problem) error {
			return p.writeJSON(struct {
				topology.Snapshot
				Problems []topology.Problem `json:"problems"`
				Failover *recovery.Plan     `json:"failover,omitempty"`
			}{s, append([]topology.Problem{}, problems...), failover})
		},
	}[p.options.output]
	if write == nil {
		return usage(fmt.Errorf("-o %q: want table, json, mermaid or svg", p.options.output))
	}
	attempts, err := p.seedAddresses(arguments)
	if err != nil {
		return usage(err)
	}
	collector, err := p.collector()
	if err != nil {
		return usage(err)
	}
	defer func() {
		for _, driver := range collector.Drivers {
			err = errors.Join(err, driver.Close())
		}
	}()
	var snapshot topology.Snapshot
	var refused error
	for _, addresses := range attempts {
		if snapshot, err = collector.Discover(ctx, addresses...); topology.FailureOf(err) != topology.Refused {
			break
		}
		refused = errors.Join(refused, err)
		err = refused
	}
	if err != nil {
		return errors.Join(err, discoverAdvice(err))
	}
	operator, _ := collector.Driver(snapshot.Kind).(topology.Operator)
	preview := recovery.Preview(snapshot, operator)
	if preview.Recoverable() {
		failover = new(preview.Rehearse())
	}
	problems := append(topology.Analyze(snapshot, topology.Thresholds{}), preview.Forecast()...) // the forecast has only notices
	if err := write(p.out, snapshot, problems); err != nil {
		return err
	}
	if p.check && len(problems) > 0 && problems[0].Severity != topology.Notice {
		return &codedError{exitFound, fmt.Errorf("the most severe problem is %s on %s", problems[0].Code, problems[0].Member)}
	}
	return nil
}

func discoverAdvice(err error) error {
	advice := map[topology.Failure]string{
		topology.Refused:     "Check the port, and that the server is running and listens on this address. Any other member's address works too.",
		topology.Unreachable: "Check the address, the port and the firewall, raise --timeout, or give another member's address.",
		topology.Denied:      "Set the user with -U, and the password with --password-file, PGPASSWORD, ~/.pgpass or ~/.my.cnf.",
		topology.Foreign:     "Use the port that SQL clients connect to.",
	}[topology.FailureOf(err)]
	if advice == "" || errors.Is(err, context.Canceled) {
		return nil
	}
	return errors.New(advice)
}

// seedAddresses returns the lists of addresses to try in turn. There are several lists if an
// argument has no port.
func (p *discoverCommand) seedAddresses(arguments []string) ([][]string, error) {
	var hosts []string
	for _, argument := range arguments {
		hosts = append(hosts, strings.FieldsFunc(plaintext.Typed(argument), func(r rune) bool { return r == ',' })...)
	}
	if len(hosts) == 0 {
		return nil, errors.New("discover needs the address of a member, such as db1:5432")
	}
	var ports []uint16
	for _, variable := range []string{"PGPORT", "MYSQL_TCP_PORT"} {
		if port, err := strconv.ParseUint(p.env(variable), 10, 16); err == nil {
			ports = append(ports, uint16(port))
		}
	}
	if len(ports) == 0 {
		ports = []uint16{5432, 3306}
	}
	var attempts [][]string
	for _, port := range ports {
		var addresses []string
		for _, host := range hosts {
			if _, err := strconv.ParseUint(host, 10, 16); err == nil {
				return nil, fmt.Errorf("%s is not a host: use the form host:%[1]s", host)
			}
			address, err := topology.ParseAddress(host, port)
			if err != nil {
				return nil, err
			}
			addresses = append(addresses, address)
		}
		attempts = append(attempts, addresses)
	}
	return slices.CompactFunc(attempts, slices.Equal), nil
}

func (p *discoverCommand) collector() (*topology.Collector, error) {
	c := &topology.Collector{Timeout: p.timeout}
	if p.timeout <= 0 {
		return nil, errors.New("--timeout must be positive")
	}
	for _, text := range p.networks {
		text = strings.TrimSpace(text)
		network, err := netip.ParsePrefix(text)
		if ip, ipErr := netip.ParseAddr(text); ipErr == nil {
			network, err = ip.Prefix(ip.BitLen())
		}
		if err != nil {
			return nil, fmt.Errorf("--allow %q: want an IP address or a network such as 10.1.0.0/16", text)
		}
		c.Networks = append(c.Networks, network)
	}
	for _, text := range p.ports {
		from, to, isRange := strings.Cut(strings.TrimSpace(text), "-")
		if !isRange {
			to = from
		}
		first, errFirst := strconv.ParseUint(from, 10, 16)
		last, errLast := strconv.ParseUint(to, 10, 16)
		if errors.Join(errFirst, errLast) != nil || first == 0 || last < first {
			return nil, fmt.Errorf("--ports %q: want a port or a range such as 5433-5435", text)
		}
		for port := first; port <= last; port++ {
			c.Ports = append(c.Ports, uint16(port))
		}
	}
	if len(c.Ports) > mostPorts {
		return nil, fmt.Errorf("--ports lists %d ports, but at most %d are allowed", len(c.Ports), mostPorts)
	}
	login := topology.Credentials{User: p.user}
	if p.passwordFile != "" {
		var err error
		if login.Password, err = readPasswordFile(p.passwordFile); err != nil {
			return nil, fmt.Errorf("--password-file: %w", err)
		}
	}
	c.Drivers = []topology.Driver{
		postgres.New(postgres.Config{Credentials: login}), opengauss.New(opengauss.Config{Credentials: login}), mysql.New(mysql.Config{Credentials: login}),
	}
	return c, nil
}

// readPasswordFile reads a password from a one-line file. It does not trim spaces.
func readPasswordFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	raw, err := io.ReadAll(io.LimitReader(file, mostPasswordBytes+1))
	if err != nil {
		return "", err
	}
	if len(raw) > mostPasswordBytes {
		return "", fmt.Errorf("%s is larger than %d bytes", path, mostPasswordBytes)
	}
	text, err := plaintext.Decode(raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	password := strings.Trim(text, "\r\n")
	if password == "" || strings.ContainsAny(password, "\r\n") {
		return "", fmt.Errorf("%s must contain only the password, on one line; for a file in the format of .pgpass, set PGPASSFILE", path)
	}
	return password, nil
}
