// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gausskit/gausskit/sdr"
)

// siteFlags select the two clusters and how to reach them.
type siteFlags struct {
	toolSites
	memberSites
	name  string // the other cluster's name
	token string
	lost  bool
}

func (f *siteFlags) add(flags *pflag.FlagSet) {
	f.toolSites.add(flags)
	f.memberSites.add(flags)
	flags.StringVar(&f.name, "partner", "", "`name` of the cluster at the other site (default: the registered partner)")
	flags.StringVar(&f.token, "token", "", "`token` printed by gausskit sdr on the other site, if that site is not reachable from here; - reads standard input")
	flags.BoolVar(&f.lost, "lost", false, "proceed without the other site, which is unreachable")
}

// promptSites is a callback that runs a query or a task on the two sites.
type promptSites func(ctx context.Context, local, other sdr.Site) error

// withSites opens both sites for the duration of a query or task.
func (p *sdrCommands) withSites(ctx context.Context, cmd *cobra.Command, ask promptSites) error {
	given := 0
	for _, is := range []bool{p.sites.theirXML != "", p.sites.memberSites.given(), p.sites.token != "", p.sites.lost} {
		if is {
			given++
		}
	}
	if given > 1 {
		return usage(errors.New("these options are mutually exclusive: --partner-xml, --partner-config (or --partner-etcd), --token and --lost"))
	}
	if p.sites.xml == "" {
		return p.withMembers(ctx, cmd, ask)
	}
	if err := p.options.complete(cmd, p.env); err != nil {
		return err
	}
	if dir, err := os.MkdirTemp("", "gausskit"); err == nil { // without it, the task is only slower
		defer os.RemoveAll(dir)
		p.sites.sockets = dir
	}
	local, other, err := p.toolSites(ctx)
	if err != nil {
		return err
	}
	if other == nil {
		if other, err = p.absent(ctx, local); err != nil {
			return err
		}
	}
	return ask(ctx, local, other)
}

// absent returns a stand-in for the other site if it will not be contacted, and nil otherwise.
func (p *sdrCommands) absent(ctx context.Context, local sdr.Site) (sdr.Site, error) {
	if p.sites.token != "" {
		return p.readToken()
	}
	if p.sites.name == "" {
		st, err := local.Look(ctx)
		if err != nil {
			return nil, err
		}
		p.sites.name = st.Partner
		if p.sites.name == "" {
			return nil, usage(fmt.Errorf("%s has no partner cluster: name one with --partner", local.Name()))
		}
	}
	if p.sites.lost {
		return sdr.Lost(p.sites.name), nil
	}
	if p.sites.xml != "" {
		return nil, usage(fmt.Errorf("cannot reach %s: use --partner-xml, --token or --lost", p.sites.name))
	}
	return nil, nil
}

// readToken reads the token that gausskit sdr printed on the other site.
func (p *sdrCommands) readToken() (sdr.Site, error) {
	text := p.sites.token
	if text == "-" {
		var err error
		if text, err = p.lines.ReadString('\n'); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
	}
	t, err := sdr.ParseToken(text)
	if err == nil && p.sites.name != "" && p.sites.name != t.Name() {
		err = fmt.Errorf("--partner is %s, but the token is from %s", p.sites.name, t.Name())
	}
	if err != nil {
		return nil, usage(err)
	}
	return t, nil
}
