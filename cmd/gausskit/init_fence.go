// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
)

// fenceFlags are the flags of "gausskit init" that describe fence devices.
type fenceFlags struct {
	agent            string
	options, secrets []string
	timeout          time.Duration
}

func (f *fenceFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&f.agent, "fence-agent", "",
		"ClusterLabs `agent` that powers off a host, such as fence_ipmilan; with it, two members fail over without a third host")
	flags.StringArrayVar(&f.options, "fence-option", nil, "an option of the agent as `[MEMBER:]NAME=VALUE`, for all hosts or for one; repeatable")
	flags.StringArrayVar(&f.secrets, "fence-secret", nil, "a secret option as `[MEMBER:]NAME=FILE`; the file is copied to the cluster's secrets; repeatable")
	flags.DurationVar(&f.timeout, "fence-timeout", 0, "`time` within which the device must confirm a power-off (default 15s)")
}

// section converts the flags to the section of the member file.
func (f *fenceFlags) section() (member.Fence, error) {
	fence := member.Fence{Agent: f.agent, Timeout: ha.Duration(f.timeout), Options: map[string]string{}, Secrets: map[string]member.Secret{}}
	if f.agent == "" && (len(f.options)+len(f.secrets) > 0 || f.timeout != 0) {
		return fence, errors.New("--fence-option, --fence-secret and --fence-timeout need --fence-agent")
	}
	for _, text := range f.options {
		host, name, value := fenceEntry(&fence, text)
		if name == "" {
			return fence, errors.New("--fence-option: want NAME=VALUE or MEMBER:NAME=VALUE")
		}
		host.Options[name] = value
	}
	for _, text := range f.secrets {
		host, name, file := fenceEntry(&fence, text)
		if name == "" || file == "" {
			return fence, errors.New("--fence-secret: want NAME=FILE or MEMBER:NAME=FILE")
		}
		file, err := filepath.Abs(file)
		if err != nil {
			return fence, fmt.Errorf("--fence-secret %s: %w", name, err)
		}
		host.Secrets[name] = member.Secret{File: file}
	}
	return fence, nil
}

// fenceEntry splits the value of a flag, and returns the maps to which it belongs. It adds a host that is not listed
// yet. The name is empty if the text is malformed.
func fenceEntry(fence *member.Fence, text string) (host member.FenceHost, name, value string) {
	key, value, ok := strings.Cut(text, "=")
	owner, name, isOwn := strings.Cut(key, ":")
	switch {
	case !ok:
		return host, "", ""
	case !isOwn:
		return member.FenceHost{Options: fence.Options, Secrets: fence.Secrets}, key, value
	}
	if i := slices.IndexFunc(fence.Hosts, func(h member.FenceHost) bool { return h.Member == ha.MemberID(owner) }); i >= 0 {
		return fence.Hosts[i], name, value
	}
	host = member.FenceHost{Member: ha.MemberID(owner), Options: map[string]string{}, Secrets: map[string]member.Secret{}}
	fence.Hosts = append(fence.Hosts, host)
	return host, name, value
}
