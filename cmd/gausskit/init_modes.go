// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"

	"github.com/spf13/pflag"

	"github.com/gausskit/gausskit/ha/member"
)

// initModes lists the flags that each of these kinds of "gausskit init" accepts besides its own, and whether it takes members.
var initModes = []struct { // read-only
	flag         string
	accepts      []string
	takesMembers bool
}{
	{"partner", []string{"config", "output"}, true},
	{"standby-of", []string{"config", "output", "name", "data-dir", "programs"}, false},
	{"storage-trial", []string{"output", "cluster", "prefix", "engine", "programs", "port", "timing", "tls", "init-option"}, false},
}

// checkInitFlags refuses the arguments that the selected kind of "gausskit init" would ignore.
func checkInitFlags(flags *pflag.FlagSet, hasMembers bool) (err error) {
	for _, mode := range initModes {
		if !flags.Changed(mode.flag) {
			continue
		}
		flags.VisitAll(func(f *pflag.Flag) {
			if f.Changed && f.Name != mode.flag && !slices.Contains(mode.accepts, f.Name) {
				err = fmt.Errorf("--%s cannot be combined with --%s", mode.flag, f.Name)
			}
		})
		if hasMembers && !mode.takesMembers {
			err = fmt.Errorf("--%s takes no members", mode.flag)
		}
	}
	return err
}

func (p *initCommand) initPartner(path string) error {
	cfg, err := member.InitPartner(path, p.partner, p.file.Members)
	switch {
	case err != nil:
		return configUsage(err)
	case p.options.output == outputJSON:
		return p.writeJSON(cfg)
	}
	fmt.Fprintf(p.out, "Added the partner %s to %s. To apply it, run: systemctl restart gausskit-member\n", cfg.Partner.Cluster, path)
	_, err = fmt.Fprintf(p.out, "Do the same on all members of %s. The next steps are in docs/operate/second-site.md#set-it-up.\n", cfg.Cluster)
	return err
}

func (p *initCommand) describeTrial(dir string) error {
	fmt.Fprintf(p.out, "Wrote m1.yaml, m2.yaml and witness.yaml in %s. To start the members, run:\n", dir)
	_, err := fmt.Fprintf(p.out, "  for m in m1 m2 witness; do gausskit member -c %s/$m.yaml >%[1]s/$m.log 2>&1 & done\n", dir)
	return err
}
