// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// options holds the values of the flags.
type options struct {
	engine engine
	n      int
	ttl    time.Duration
	hold   time.Duration
	idle   time.Duration // how long to measure an idle cluster; if 0, faults are injected instead
	atOnce bool
	faults []fault
	modes  []mode
	keep   bool
	json   bool
}

// parseOptions parses and validates the flags before anything is started.
func parseOptions(args []string, stderr io.Writer) (options, error) {
	var o options
	var faults, modes, servers string
	var withPatroni bool
	f := flag.NewFlagSet("failbench", flag.ContinueOnError)
	f.SetOutput(io.Discard) // errors are printed once, by the caller
	f.StringVar(&servers, "engine", onPostgres.String(), "database engine, `postgres or opengauss`; opengauss uses $GAUSSHOME, or a simulator if that is unset")
	f.IntVar(&o.n, "n", 5, "number of repetitions of each fault in each mode")
	f.DurationVar(&o.ttl, "ttl", ha.DefaultTTL, "time to live of gausskit's leases, 1s to 60s; does not apply to Patroni")
	f.DurationVar(&o.hold, "hold", 20*time.Second, "how long etcd stays down; also the minimum time that a manager stays down if no failover happens")
	f.DurationVar(&o.idle, "idle", 0, "inject no faults, and measure the CPU use of an idle cluster for this long; 1s to 1h, Linux only")
	f.BoolVar(&o.atOnce, "at-once", false,
		"fail over immediately after a server crash instead of restarting the server (Settings.RestartLimit); useful if servers start slowly")
	f.StringVar(&faults, "faults", "", "comma-separated `faults` to inject; default "+
		strings.Join(names(defaultFaults()), ",")+"; also available: "+nothing.String())
	f.StringVar(&modes, "modes", "", "comma-separated `modes` to measure; default "+
		strings.Join(names(defaultModes()), ",")+"; available: "+strings.Join(names(allModes()), ","))
	f.BoolVar(&withPatroni, "patroni", false, "also measure Patroni, if it is installed, in the modes patroni and patroni-fast")
	f.BoolVar(&o.keep, "keep", false, "keep data and logs, and print their location")
	f.BoolVar(&o.json, "json", false, "print JSON instead of tables, including each individual outage")
	if err := f.Parse(args); err != nil {
		if err == flag.ErrHelp {
			fmt.Fprint(stderr, "failbench measures how long writes are blocked after a fault.\n\nFlags:\n")
			f.SetOutput(stderr)
			f.PrintDefaults()
		}
		return o, err
	}
	if f.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q; -help lists the flags", f.Arg(0))
	}
	var err error
	if o.faults, err = choose("-faults", faults, allFaults(), defaultFaults()); err != nil {
		return o, err
	}
	if o.modes, err = choose("-modes", modes, allModes(), defaultModes()); err != nil {
		return o, err
	}
	engines, err := choose("-engine", servers, []engine{onPostgres, onGauss}, nil)
	if err != nil {
		return o, err
	}
	if len(engines) != 1 {
		return o, fmt.Errorf("-engine %q: want exactly one engine", servers)
	}
	o.engine = engines[0]
	for _, m := range []mode{modePatroni, modePatroniFast} {
		if withPatroni && !slices.Contains(o.modes, m) {
			o.modes = append(o.modes, m)
		}
	}
	switch {
	case o.n < 1 || o.n > 10_000:
		return o, fmt.Errorf("-n %d: want 1 to 10000", o.n)
	case o.ttl < time.Second || o.ttl > time.Minute:
		return o, fmt.Errorf("-ttl %v: want 1s to 60s", o.ttl)
	case o.idle != 0 && (o.idle < time.Second || o.idle > time.Hour):
		return o, fmt.Errorf("-idle %v: want 1s to 1h", o.idle)
	case o.hold < time.Second || o.hold > 10*time.Minute:
		return o, fmt.Errorf("-hold %v: want 1s to 10m", o.hold)
	}
	for _, m := range o.modes {
		if m.patroni() && o.engine != onPostgres {
			return o, fmt.Errorf("mode %s: Patroni supports only PostgreSQL, not -engine %s", m, o.engine)
		}
		if m.patroni() && o.idle != 0 {
			return o, fmt.Errorf("mode %s cannot be used with -idle, which measures only gausskit's managers", m)
		}
		if m.patroni() {
			continue
		}
		if err := settingsOf(m, o.ttl).Validate(); err != nil {
			return o, fmt.Errorf("mode %s with -ttl %v: %w", m, o.ttl, err)
		}
	}
	return o, nil
}

// choose parses a comma-separated list of names. An empty list selects the default.
func choose[T fmt.Stringer](flag, text string, all, byDefault []T) ([]T, error) {
	if text == "" {
		return byDefault, nil
	}
	var out []T
	for _, word := range strings.Split(text, ",") {
		word = strings.TrimSpace(word)
		i := slices.Index(names(all), word)
		if i < 0 {
			return nil, fmt.Errorf("%s: %q: want one or more of %s", flag, word, strings.Join(names(all), ","))
		}
		if slices.Contains(names(out), word) {
			return nil, fmt.Errorf("%s: %q is listed twice", flag, word)
		}
		out = append(out, all[i])
	}
	return out, nil
}

func names[T fmt.Stringer](list []T) []string {
	var out []string
	for _, v := range list {
		out = append(out, v.String())
	}
	return out
}
