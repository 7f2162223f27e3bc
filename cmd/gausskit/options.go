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

// options are the global flags, which select the cluster and the output format.
type options struct {
	config, etcd, prefix, cluster string
	output                        string
}

// variables maps flags to the environment variables that provide their defaults.
var variables = map[string]string{ // read-only
	"config": "GAUSSKIT_CONFIG", "etcd": "GAUSSKIT_ETCD", "prefix": "GAUSSKIT_PREFIX", "cluster": "GAUSSKIT_CLUSTER",
}

const (
	defaultConfig = member.DefaultFile
	// readTimeout is the timeout for a read from the store.
	readTimeout = 10 * time.Second
)

func (o *options) add(flags *pflag.FlagSet) {
	flags.StringVarP(&o.config, "config", "c", "", "a member's configuration `file` ($GAUSSKIT_CONFIG, default "+defaultConfig+")")
	flags.StringVar(&o.etcd, "etcd", "", "`addresses` of etcd, separated by commas ($GAUSSKIT_ETCD)")
	flags.StringVar(&o.prefix, "prefix", "", "`prefix` of gausskit's keys in etcd ($GAUSSKIT_PREFIX, default "+member.DefaultPrefix+")")
	flags.StringVar(&o.cluster, "cluster", "", "`name` of the cluster ($GAUSSKIT_CLUSTER)")
	flags.StringVarP(&o.output, "output", "o", outputTable, "output `format`: table or json")
}

// complete fills in unset flags from environment variables.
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

// find completes the options from the member file, and determines how to connect to the store.
// Flags override the file. A file is required unless --etcd is given. With --etcd, a file is read
// only if the user names one.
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
		if o.cluster == file.Cluster {
			p.rootCert, p.memberFile = file.TLS.CA, &file
		}
		if file.UsesEmbeddedStore() && o.etcd == "" {
			p.embedded = &file
		}
	}
	if o.etcd != "" {
		p.etcd.Endpoints, p.etcd.Dialer = strings.Split(o.etcd, ","), nil
	}
	p.etcd.Prefix = cmp.Or(o.prefix, p.etcd.Prefix, member.DefaultPrefix)
	if o.cluster != "" {
		p.etcd.Scope = o.cluster + "/" // the etcd user's permissions may be limited to this cluster
	}
	return nil
}

// readMember reads a member file, but reports errors only in the "cluster" and "store" keys. A
// mistake elsewhere must not block an operator during an incident. Also, hosts that run no member
// need only those two keys.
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

// parts returns the individual errors that errors.Join combined into err.
func parts(err error) []error {
	if all, ok := err.(interface{ Unwrap() []error }); ok {
		return all.Unwrap()
	}
	return []error{err}
}

// connect opens the store with the settings that program.find determined.
func (p *program) connect(ctx context.Context) (store, error) {
	store, err := p.open(ctx, p.etcd)
	if errors.Is(err, dcs.ErrInvalid) {
		err = usage(err)
	}
	return store, err
}

// withStore opens the store, calls the ask function, and closes the store.
func (p *program) withStore(ctx context.Context, ask func(context.Context, dcs.Store) error) error {
	store, err := p.connect(ctx)
	if err != nil {
		return err
	}
	return errors.Join(p.withAdvice(ctx, store, ask(ctx, store)), store.Close())
}

// admin returns the Admin of the selected cluster.
func (p *program) admin(store dcs.Store) (*ha.Admin, error) {
	if p.options.cluster == "" {
		return nil, usage(errors.New("no cluster is selected: use --cluster, or set GAUSSKIT_CLUSTER; gausskit list shows the clusters in the store"))
	}
	return ha.NewAdmin(store, p.options.cluster, p.actor()), nil
}

// actor returns the user name to record with an operation.
func (p *program) actor() string {
	name := cmp.Or(p.env("SUDO_USER"), p.env("USER"), p.env("LOGNAME"))
	if me, err := user.Current(); name == "" && err == nil {
		name = me.Username
	}
	return cmp.Or(name, "gausskit")
}
