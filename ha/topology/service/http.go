// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package service

import (
	"cmp"
	"context"
	"fmt"
	"net"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/monitorapi"
)

// DefaultHTTP is the default of http.listen. It differs from a member's default, so that a monitor
// and a member can run on one host.
const DefaultHTTP = ":8010"

// Listen listens on the address given in the http section of the configuration. The caller must call
// the returned function, which serves the monitor's page, API and metrics until its context is done.
func (c *Config) Listen(ctx context.Context, m *monitor.Monitor, log *zap.Logger) (serve func(context.Context) error, err error) {
	if c.HTTP.Listen == "off" {
		return func(context.Context) error { return nil }, nil
	}
	invalid := func(key string, err error) error { return (*member.Problem)(c.document.Problem(key, "%v", err)) }
	cfg := monitorapi.Config{Monitor: m, OpenRead: c.HTTP.OpenRead, Hosts: c.HTTP.Hosts, Logger: log}
	for i, client := range c.HTTP.Clients {
		token, err := client.Token.Read()
		if err != nil {
			return nil, invalid(fmt.Sprintf("http.clients[%d].token", i), err)
		}
		cfg.Clients = append(cfg.Clients, httpapi.Client{Name: client.Name, Token: httpapi.Secret(token), Certificate: client.Certificate, ReadOnly: client.ReadOnly})
	}
	api, err := monitorapi.New(cfg)
	if err != nil {
		return nil, invalid("http", err)
	}
	secure, err := c.HTTP.TLSConfig()
	if err != nil {
		return nil, invalid("http", err)
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", cmp.Or(c.HTTP.Listen, DefaultHTTP))
	if err != nil {
		return nil, fmt.Errorf("cannot serve HTTP; check http.listen: %w", err)
	}
	log.Info("serving the web page, the API and the metrics", zap.Stringer("address", l.Addr()), zap.Bool("tls", secure != nil))
	if len(cfg.Clients) == 0 && !cfg.OpenRead {
		log.Warn("the web page and the API reject every request: add a client to http.clients, or set http.openRead")
	}
	return func(ctx context.Context) error { return api.Serve(ctx, l, secure) }, nil
}
