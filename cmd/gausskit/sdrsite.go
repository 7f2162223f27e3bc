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
func (p *program) withSites(ctx context.Context, cmd *cobra.Command, f *siteFlags, ask promptSites) error {
	given := 0
	for _, is := range []bool{f.theirXML != "", f.memberSites.given(), f.token != "", f.lost} {
		if is {
			given++
		}
	}
	if given > 1 {
		return usage(errors.New("these options are mutually exclusive: --partner-xml, --partner-config (or --partner-etcd), --token and --lost"))
	}
	if f.xml == "" {
		return p.withMembers(ctx, cmd, f, ask)
	}
	if err := p.options.complete(cmd, p.env); err != nil {
		return err
	}
	if dir, err := os.MkdirTemp("", "gausskit"); err == nil { // without it, the task is only slower
		defer os.RemoveAll(dir)
		f.sockets = dir
	}
	local, other, err := p.toolSites(ctx, f)
	if err != nil {
		return err
	}
	if other == nil {
		if other, err = p.absent(ctx, f, local); err != nil {
			return err
		}
	}
	return ask(ctx, local, other)
}

// absent returns a stand-in for the other site if it will not be contacted, and nil otherwise.
func (p *program) absent(ctx context.Context, f *siteFlags, local sdr.Site) (sdr.Site, error) {
	if f.token != "" {
		return p.readToken(f)
	}
	if f.name == "" {
		st, err := local.Look(ctx)
		if err != nil {
			return nil, err
		}
		if f.name = st.Partner; f.name == "" {
			return nil, usage(fmt.Errorf("%s has no partner cluster: name one with --partner", local.Name()))
		}
	}
	if f.lost {
		return sdr.Lost(f.name), nil
	}
	if f.xml != "" {
		return nil, usage(fmt.Errorf("cannot reach %s: use --partner-xml, --token or --lost", f.name))
	}
	return nil, nil
}

// readToken reads the token that gausskit sdr printed on the other site.
func (p *program) readToken(f *siteFlags) (sdr.Site, error) {
	text := f.token
	if text == "-" {
		var err error
		if text, err = p.lines.ReadString('\n'); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
	}
	t, err := sdr.ParseToken(text)
	if err == nil && f.name != "" && f.name != t.Name() {
		err = fmt.Errorf("--partner is %s, but the token is from %s", f.name, t.Name())
	}
	if err != nil {
		return nil, usage(err)
	}
	return t, nil
}
