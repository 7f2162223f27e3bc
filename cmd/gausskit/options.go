// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/user"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/member"
)

// options are the flags that all commands have: where the cluster is, and how to answer.
type options struct {
	config, etcd, prefix, cluster string
	output                        string
}

// variables name what is used for a flag that is not given.
var variables = map[string]string{ // read-only
	"config": "GAUSSKIT_CONFIG", "etcd": "GAUSSKIT_ETCD", "prefix": "GAUSSKIT_PREFIX", "cluster": "GAUSSKIT_CLUSTER",
}

const (
	defaultConfig = member.DefaultFile
	// readLimit is how long the store may take to answer a question.
	readLimit = 10 * time.Second
)

func (o *options) add(flags *pflag.FlagSet) {
	flags.StringVarP(&o.config, "config", "c", "", "a member's configuration `file` ($GAUSSKIT_CONFIG, default "+defaultConfig+")")
	flags.StringVar(&o.etcd, "etcd", "", "`addresses` of etcd, separated by commas ($GAUSSKIT_ETCD)")
	flags.StringVar(&o.prefix, "prefix", "", "`prefix` of gausskit's keys in etcd ($GAUSSKIT_PREFIX, default "+member.DefaultPrefix+")")
	flags.StringVar(&o.cluster, "cluster", "", "`name` of the cluster ($GAUSSKIT_CLUSTER)")
	flags.StringVarP(&o.output, "output", "o", outputTable, "output `format`: table or json")
}

// complete fills in from the environment what the command line leaves open.
func (o *options) complete(cmd *cobra.Command, env func(string) string) error {
	for name, variable := range variables {
		if flag := cmd.Flag(name); flag != nil && !flag.Changed && env(variable) != "" {
			if err := flag.Value.Set(env(variable)); err != nil {
				return usage(fmt.Errorf("%s: %w", variable, err))
			}
		}
	}
	if o.output != outputTable && o.output != outputJSON {
		return usage(fmt.Errorf("-o %q: want table or json", o.output))
	}
	return nil
}

// find completes the options with what the member's configuration file has, and works out
// how to reach the store. A flag counts for more than the file. Without --etcd there has
// to be a file; with it only one that is named is read.
func (p *program) find(cmd *cobra.Command) error {
	o := &p.options
	if err := o.complete(cmd, p.env); err != nil {
		return err
	}
	if path := cmp.Or(o.config, defaultConfig); o.config != "" || o.etcd == "" {
		file, err := readMember(path)
		if errors.Is(err, fs.ErrNotExist) && o.config == "" {
			return usage(fmt.Errorf("no store is configured: use --etcd and --cluster, or -c with a member's configuration file (%s does not exist)", path))
		} else if err != nil {
			return usage(err)
		}
		if p.etcd, err = file.StoreConfig(); err != nil {
			return usage(err)
		}
		o.cluster = cmp.Or(o.cluster, file.Cluster)
		if file.UsesEmbeddedStore() && o.etcd == "" {
			p.embedded = &file
		}
	}
	if o.etcd != "" {
		p.etcd.Endpoints, p.etcd.Dialer = strings.Split(o.etcd, ","), nil
	}
	p.etcd.Prefix = cmp.Or(o.prefix, p.etcd.Prefix, member.DefaultPrefix)
	if o.cluster != "" {
		p.etcd.Scope = o.cluster + "/" // the etcd user may have access to this cluster only
	}
	return nil
}

// readMember reads a member's configuration as far as it says where the cluster is. What
// else is missing or wrong in it is the member's business: at night a mistake there must
// not keep anybody from looking, and a file with these two parts is enough elsewhere.
func readMember(path string) (member.Config, error) {
	cfg, err := member.Load(path)
	if err == nil || !errors.Is(err, member.ErrConfig) {
		return cfg, err
	}
	var ours []error
	for _, one := range parts(err) {
		var problem *member.Problem
		if !errors.As(one, &problem) || problem.Key == "" || problem.Key == "cluster" || strings.HasPrefix(problem.Key, "store") {
			ours = append(ours, one)
		}
	}
	return cfg, errors.Join(ours...)
}

// parts are the errors that errors.Join has made one of.
func parts(err error) []error {
	if all, ok := err.(interface{ Unwrap() []error }); ok {
		return all.Unwrap()
	}
	return []error{err}
}

// connect opens the store that find has found.
func (p *program) connect(ctx context.Context) (store, error) {
	store, err := p.open(ctx, p.etcd)
	if errors.Is(err, dcs.ErrInvalid) {
		err = usage(err)
	}
	return store, err
}

// withStore opens the store for the time of a question.
func (p *program) withStore(ctx context.Context, ask func(context.Context, dcs.Store) error) error {
	store, err := p.connect(ctx)
	if err != nil {
		return err
	}
	return errors.Join(ask(ctx, store), store.Close())
}

// admin is the operator's hand on the cluster that the options name.
func (p *program) admin(store dcs.Store) (*ha.Admin, error) {
	if p.options.cluster == "" {
		return nil, usage(errors.New("no cluster is selected: use --cluster, or set GAUSSKIT_CLUSTER; gausskit list shows the clusters in the store"))
	}
	return ha.NewAdmin(store, p.options.cluster, p.actor()), nil
}

// actor is who stands in the records as the one who gave an order.
func (p *program) actor() string {
	name := cmp.Or(p.env("SUDO_USER"), p.env("USER"), p.env("LOGNAME"))
	if me, err := user.Current(); name == "" && err == nil {
		name = me.Username
	}
	return cmp.Or(name, "gausskit")
}
