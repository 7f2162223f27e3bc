// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"net/netip"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// This file works around two faults with which a server never drops the schemas of temporary tables.

const (
	listenParameter = "listen_addresses"
	loopback        = "127.0.0.1"
)

// listenAddresses returns the value of listen_addresses for a file. The thread that drops the schemas of lost sessions
// connects to localhost (twophasecleaner.cpp: DropTempNamespace), so the default of new data includes that address. The
// server does not start if a port is in use there, and a running server keeps its addresses.
func (mc *managedConfig) listenAddresses(ctx context.Context, f *conf.File, starts bool) string {
	host, err := netip.ParseAddr(mc.cfg.Host)
	wanted := mc.defaultListen && mc.dir.IsMarkedWith(gsdata.LoopbackMarker, loopback)
	if !wanted || err != nil || host.IsLoopback() || host.IsUnspecified() {
		return mc.cfg.Listen
	}
	both := mc.cfg.Listen + "," + loopback
	switch old, _ := f.Get(listenParameter); {
	case !starts && old.Value == both:
		return both
	case !starts:
		return mc.cfg.Listen
	}
	for _, port := range []int{mc.cfg.Port, mc.cfg.Port + 1} {
		if taken, err := engine.PortTaken(ctx, loopback, port); taken || err != nil {
			return mc.cfg.Listen
		}
	}
	return both
}

// The name of a temporary schema has the first seven characters of the first application_name that the server has
// read (guc.cpp: assign_application_name), and the server does not quote it in DROP SCHEMA. A name with a hyphen is
// therefore preceded by a line without one while the server starts. The later line determines the parameter.

const schemaNameLine = "application_name = 'gausskit' # only for the names of temporary schemas\n"

// nameSchemas adds schemaNameLine before a start that needs it, and otherwise removes it, because other tools
// expect one line for each parameter.
func (mc *managedConfig) nameSchemas(ctx context.Context, starts bool) error {
	f, err := mc.conf.Open()
	if err != nil || withSchemaName(f, starts) == f.String() {
		return err
	}
	return mc.conf.Edit(ctx, func(f *conf.File) error {
		*f = *conf.Parse(f.Name(), withSchemaName(f, starts))
		return nil
	})
}

func withSchemaName(f *conf.File, starts bool) string {
	const used = 7
	text := strings.ReplaceAll(f.String(), schemaNameLine, "")
	if name, _ := f.Get("application_name"); starts && strings.Contains(name.Value[:min(len(name.Value), used)], "-") {
		return schemaNameLine + text
	}
	return text
}
