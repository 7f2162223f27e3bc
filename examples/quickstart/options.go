// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// options holds the values of the flags.
type options struct {
	engine   string // postgres, opengauss or sim; if empty, the engine is chosen automatically
	settings ha.Settings
	keep     bool
	json     bool
}

// parseOptions parses and validates the flags before anything is started.
func parseOptions(args []string, stderr io.Writer) (options, error) {
	var o options
	var mode, durability string
	f := flag.NewFlagSet("quickstart", flag.ContinueOnError)
	f.SetOutput(io.Discard) // errors are printed once, by the caller
	f.StringVar(&o.engine, "engine", "", "database engine: `postgres, opengauss or sim` (default: postgres if installed, otherwise sim); opengauss uses $GAUSSHOME, or a simulator if that is unset")
	f.StringVar(&mode, "mode", "", "election mode, `quorum or lease`. In quorum mode the synchronous standbys choose the primary; in lease mode a lease in etcd decides. The default is quorum, except with -durability async")
	f.StringVar(&durability, "durability", "sync", "`sync or async`: whether a write waits for one standby before it is acknowledged")
	f.DurationVar(&o.settings.TTL, "ttl", ha.DefaultTTL, "time to live of the primary's lease, 1s to 20s")
	f.BoolVar(&o.keep, "keep", false, "keep data and logs, and print their location")
	f.BoolVar(&o.json, "json", false, "print one JSON object per line: events, then the result")
	if err := f.Parse(args); err != nil {
		if err == flag.ErrHelp {
			usage(f, stderr)
		}
		return o, err
	}
	if f.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q; -help lists the flags", f.Arg(0))
	}
	switch o.engine {
	case "", enginePostgres, engineOpenGauss, engineSim:
	default:
		return o, fmt.Errorf("-engine %q: want postgres, opengauss or sim", o.engine)
	}
	var err error
	if o.settings.Durability, err = durabilityOf(mode, durability); err != nil {
		return o, err
	}
	if o.settings.TTL < time.Second || o.settings.TTL > 20*time.Second {
		return o, fmt.Errorf("-ttl %v: want 1s to 20s", o.settings.TTL)
	}
	if o.engine != engineOpenGauss {
		// A small PostgreSQL server is faster than the defaults assume, so the timeouts can be tighter.
		// This does not apply to gaussdb, which needs several seconds to start.
		o.settings.PromoteLimit = 15 * time.Second
		o.settings.RestartLimit = 5 * time.Second
		o.settings.SwitchoverLimit = 10 * time.Second
	}
	o.settings.FailoverLimit = -1 // no limit, because the demo causes failovers on purpose
	return o, o.settings.Validate()
}

// durabilityOf parses the -mode and -durability flags. The mode may be empty.
func durabilityOf(mode, durability string) (d ha.Durability, err error) {
	switch durability {
	case "sync":
		d.K = 1
	case "async":
	default:
		return d, fmt.Errorf("-durability %q: want sync or async", durability)
	}
	switch mode {
	case "":
		d.Quorum = d.K > 0
	case modeLease:
	case modeQuorum:
		if d.K == 0 {
			return d, errors.New("-mode quorum requires synchronous standbys, so it cannot be used with -durability async")
		}
		d.Quorum = true
	default:
		return d, fmt.Errorf("-mode %q: want quorum or lease", mode)
	}
	return d, nil
}

// The modes.
const (
	modeQuorum = "quorum" // the synchronous standbys decide which member is primary
	modeLease  = "lease"  // the lease holder is primary
)

// mode returns "quorum" or "lease", depending on how the primary is chosen.
func (o options) mode() string {
	if o.settings.Durability.Quorum {
		return modeQuorum
	}
	return modeLease
}

func usage(f *flag.FlagSet, w io.Writer) {
	fmt.Fprint(w, "quickstart shows three databases that survive the loss of their primary.\n\nFlags:\n")
	f.SetOutput(w)
	f.PrintDefaults()
}

// durability returns "sync" or "async", according to the settings.
func (o options) durability() string {
	if o.settings.Durability.K == 0 {
		return "async"
	}
	return "sync"
}
