// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gausskit/gausskit/sdr/hasite"
)

// memberSites locates the store of a partner cluster that gausskit manages.
type memberSites struct{ config, etcd string }

func (f *memberSites) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.config, "partner-config", "", "configuration `file` of a member at the other site, used to connect to that site's store")
	flags.StringVar(&f.etcd, "partner-etcd", "", "`addresses` of the other site's etcd, separated by commas (default: from --partner-config, or else this site's store)")
}

func (f *memberSites) given() bool { return f.config != "" || f.etcd != "" }

// withMembers opens two clusters that gausskit manages.
func (p *program) withMembers(ctx context.Context, cmd *cobra.Command, f *siteFlags, ask promptSites) (err error) {
	if err := p.find(cmd); err != nil {
		return err
	}
	if p.options.cluster == "" {
		_, err := p.admin(nil) // called only for its error, which explains how to select a cluster
		return err
	}
	there := p.etcd
	if f.config != "" {
		file, err := readMember(f.config)
		if err != nil {
			return usage(err)
		}
		if there, err = file.StoreConfig(); err != nil {
			return usage(err)
		}
		f.name = cmp.Or(f.name, file.Cluster)
	}
	if f.etcd != "" {
		there.Endpoints, there.Dialer = strings.Split(f.etcd, ","), nil
	}
	store, away, err := p.openSite(ctx, p.etcd)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	if away != nil && (!f.memberSites.given() || f.name == "") {
		return away // the partner's name is recorded only in the unavailable store
	}
	local := hasite.New(store, p.options.cluster, p.actor())
	other, err := p.absent(ctx, f, local)
	if err != nil {
		return err
	}
	if other != nil {
		return ask(ctx, local, other)
	}
	if !f.memberSites.given() {
		return ask(ctx, local, hasite.New(store, f.name, p.actor()))
	}
	theirs, gone, err := p.openSite(ctx, there)
	if err != nil {
		return fmt.Errorf("the store of %s: %w", f.name, err)
	}
	defer func() { err = errors.Join(err, theirs.Close()) }()
	if away != nil && gone != nil {
		return away
	}
	return ask(ctx, local, hasite.New(theirs, f.name, p.actor()))
}
