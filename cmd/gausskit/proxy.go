// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/cobra"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/proxy"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/network/httpkit"
	"github.com/gausskit/gausskit/internal/network/pgbouncer"
)

// proxyOptions holds the flags of gausskit proxy.
type proxyOptions struct {
	proxy.Config
	write, read, http string
	maxLag, managerCA string
	pgBouncers        []string

	poolers *pgbouncer.Group // nil without pgBouncers
}

func (p *program) proxyCommand() *cobra.Command {
	var o proxyOptions
	cmd := &cobra.Command{
		Use:   "proxy MEMBER...",
		Short: "Forward client connections to the current primary and its standbys",
		Long: "Forward TCP connections on the write port to the current primary, and those on the read port to the standbys.\n" +
			"The proxy closes connections to a former primary, and holds new ones until there is a primary.\n\n" +
			"List every member as HOST[:PORT][=MANAGER]. PORT is the database's port (default 5432), and MANAGER is the HTTP\n" +
			"address of the member's manager (default HOST:8008). docs/deploy/proxy.md is the manual.",
		Example: "  gausskit proxy db1 db2 db3\n  gausskit proxy --write :5000 --read :5001 --max-lag 16MB db1:5433=db1:8009 db2 db3",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.complete(args); err != nil {
				return usage(err)
			}
			log, err := member.NewLogger(member.Log{})
			if err != nil {
				return err
			}
			o.Logger = log.Logger
			ctx, stop := interruptible(cmd.Context())
			defer stop()
			return errors.Join(o.run(ctx), log.Close())
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.write, "write", "127.0.0.1:5000", "listen `address` for connections to the primary, or off")
	f.StringVar(&o.read, "read", "127.0.0.1:5001", "listen `address` for connections to the standbys, or off")
	f.StringVar(&o.http, "http", "off", "listen `address` for /metrics and /health, or off")
	f.StringVar(&o.maxLag, "max-lag", "", "do not send reads to a standby that is not streaming or lags by more than this `size`")
	f.BoolVar(&o.Route.ReadFromPrimary, "read-from-primary", false, "send reads to the primary while no standby qualifies")
	f.BoolVar(&o.ReadAffinity, "read-affinity", false, "send all reads of a client host to one standby, so that encrypted cancel requests reach their session")
	f.IntVar(&o.MaxConnections, "max-connections", proxy.DefaultMaxConnections, "maximum `number` of open and waiting connections per port")
	f.DurationVar(&o.Wait, "wait", proxy.DefaultWait, "how long a new connection waits for a server")
	f.DurationVar(&o.Route.TCPTimeout, "tcp-timeout", route.DefaultTCPTimeout, "close a connection if the server has not acknowledged any packet for this long")
	f.StringVar(&o.managerCA, "manager-ca", "", "connect to the managers with https, and verify them with the CA certificates in this PEM `file`")
	f.StringArrayVar(&o.pgBouncers, "pgbouncer", nil, "during planned changes, pause the PgBouncer whose admin console has this `DSN`; can be repeated")
	return cmd
}

// complete converts the arguments and flags to the proxy's configuration.
func (o *proxyOptions) complete(args []string) error {
	for arg := range strings.FieldsFuncSeq(strings.Join(args, ","), func(r rune) bool { return r == ',' }) {
		address, manager, _ := strings.Cut(strings.TrimSpace(arg), "=")
		o.Route.Members = append(o.Route.Members, route.Member{Address: address, Manager: manager})
	}
	switch {
	case len(o.Route.Members) == 0:
		return errors.New("list the hosts of all members, as in: gausskit proxy db1 db2 db3")
	case o.write == "off" && o.read == "off":
		return errors.New("--write and --read cannot both be off")
	case o.write == "" || o.read == "" || o.http == "":
		return errors.New("--write, --read and --http must each be host:port or off")
	case o.MaxConnections < 1 || o.Wait <= 0:
		return errors.New("--max-connections and --wait must be greater than 0")
	}
	if o.maxLag != "" {
		lag, err := ha.ParseBytes(o.maxLag)
		if err != nil || lag <= 0 {
			return fmt.Errorf("--max-lag %q: want a size greater than 0, such as 16MB", o.maxLag)
		}
		o.Route.MaxLag = uint64(lag)
	}
	if o.managerCA != "" {
		text, err := os.ReadFile(o.managerCA)
		if err != nil {
			return fmt.Errorf("--manager-ca: %w", err)
		}
		o.Route.TLS = (&tls.Config{RootCAs: x509.NewCertPool()})
		if !o.Route.TLS.RootCAs.AppendCertsFromPEM(text) {
			return fmt.Errorf("--manager-ca: %s contains no PEM certificate", o.managerCA)
		}
	}
	return nil
}

// run serves until ctx is done or a listener fails.
func (o *proxyOptions) run(ctx context.Context) error {
	if len(o.pgBouncers) > 0 {
		stop, err := o.attachPgBouncers()
		if err != nil {
			return err
		}
		defer stop()
	}
	p, err := proxy.New(o.Config)
	if err != nil {
		return usage(err)
	}
	defer p.Close()
	servers, ctx := errgroup.WithContext(ctx)
	listen := func(flag, address string, serve func(net.Listener) error) {
		if address == "off" {
			return
		}
		servers.Go(func() error {
			l, err := net.Listen("tcp", address)
			if err != nil {
				return fmt.Errorf("--%s: %w", flag, err)
			}
			o.Logger.Info("listening on "+l.Addr().String(), zap.String("port", flag))
			return serve(l)
		})
	}
	listen("write", o.write, func(l net.Listener) error {
		if o.poolers != nil { // only now, because PgBouncer connects as soon as it is resumed
			servers.Go(func() error { o.poolers.Watch(ctx); return nil })
		}
		return p.Serve(ctx, l, route.Write)
	})
	listen("read", o.read, func(l net.Listener) error { return p.Serve(ctx, l, route.Read) })
	listen("http", o.http, func(l net.Listener) error { return httpkit.Serve(ctx, o.handler(p), l, nil, o.Logger) })
	select { // report a wrong address before the first client times out
	case <-time.After(3 * time.Second):
		if s := p.Status(); s.Primary == "" {
			o.Logger.Warn("no primary found yet", zap.String("reason", s.Problem))
		}
	case <-ctx.Done():
	}
	return servers.Wait()
}

func (o *proxyOptions) handler(p *proxy.Proxy) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(p)
	if o.poolers != nil {
		opts := prometheus.GaugeOpts{Name: "gausskit_proxy_unreachable_pgbouncers", Help: "Number of PgBouncers whose admin console cannot be used."}
		registry.MustRegister(prometheus.NewGaugeFunc(opts, func() float64 { return float64(o.poolers.Unreachable()) }))
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) {
		if s := p.Status(); s.Primary == "" {
			http.Error(w, s.Problem, http.StatusServiceUnavailable)
		} else {
			fmt.Fprintln(w, "primary", s.Primary)
		}
	})
	return mux
}
