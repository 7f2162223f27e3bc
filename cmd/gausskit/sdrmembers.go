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

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// memberSites locates the store of a partner cluster that gausskit manages.
type memberSites struct{ config, etcd string }

func (f *memberSites) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.config, "partner-config", "", "configuration `file` of a member at the other site, used to connect to that site's store")
	flags.StringVar(&f.etcd, "partner-etcd", "",
		"`addresses` of the other site's etcd, separated by commas (default: from --partner-config or partner.store, or else this site's store)")
}

func (f *memberSites) given() bool { return f.config != "" || f.etcd != "" }

// withMembers opens two clusters that gausskit manages.
func (p *sdrCommands) withMembers(ctx context.Context, cmd *cobra.Command, ask promptSites) (err error) {
	if err := p.find(cmd); err != nil {
		return err
	}
	if p.options.cluster == "" {
		_, err := p.admin(nil) // called only for its error, which explains how to select a cluster
		return err
	}
	there, separate := p.etcd, p.sites.memberSites.given()
	if site := p.partnerInFile(); site != nil && !separate {
		if there, err = site.StoreConfig(); err != nil {
			return usage(err)
		}
		p.sites.name, separate = site.Cluster, true
	}
	if p.sites.config != "" {
		file, err := readMember(p.sites.config)
		if err != nil {
			return usage(err)
		}
		if there, err = file.StoreConfig(); err != nil {
			return usage(err)
		}
		p.sites.name = cmp.Or(p.sites.name, file.Cluster)
	}
	if p.sites.etcd != "" {
		there.Endpoints, there.Dialer = strings.Split(p.sites.etcd, ","), nil
	}
	store, away, err := p.openSite(ctx, p.etcd)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	if away != nil && (!separate || p.sites.name == "") {
		return away // the partner's name is recorded only in the unavailable store
	}
	local := hasite.New(store, p.options.cluster, p.actor())
	other, err := p.absent(ctx, local)
	if err != nil {
		return err
	}
	if other != nil {
		return ask(ctx, local, other)
	}
	if !separate {
		return ask(ctx, local, hasite.New(store, p.sites.name, p.actor()))
	}
	theirs, gone, err := p.openSite(ctx, there)
	if err != nil {
		return fmt.Errorf("the store of %s: %w", p.sites.name, err)
	}
	defer func() { err = errors.Join(err, theirs.Close()) }()
	if away != nil && gone != nil {
		return away
	}
	return ask(ctx, local, hasite.New(theirs, p.sites.name, p.actor()))
}

// partnerInFile returns the cluster and the store that the member file has as its partner, if the command is about that site.
func (p *sdrCommands) partnerInFile() *member.Config {
	file := p.memberFile
	if file == nil || file.Partner == nil || file.Partner.Store == nil {
		return nil
	}
	isAbsent := p.sites.lost || p.sites.token != ""
	if isAbsent || cmp.Or(p.sites.name, file.Partner.Cluster) != file.Partner.Cluster {
		return nil
	}
	return &member.Config{Cluster: file.Partner.Cluster, Store: *file.Partner.Store, Replication: file.Replication}
}
