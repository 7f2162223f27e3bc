// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/dss/volume"
)

// volumeFlags select the volumes to inspect.
type volumeFlags struct {
	p       *program
	volumes []string // devices or images of one group
	home    string
}

func (p *program) volumeCommand() *cobra.Command {
	f := &volumeFlags{p: p}
	cmd := &cobra.Command{
		Use:   "volume",
		Short: "Inspect DSS volume groups without a server: list, check and copy files",
		Long: "Inspect DSS volume groups without a server. Volumes are opened read-only. The groups come from\n" +
			"$DSS_HOME/cfg/dss_vg_conf.ini, or --volume names the devices or images of one group.",
		Example: "  gausskit volume list +data/base\n  gausskit volume check data\n  gausskit volume copy +data/pg_xlog /tmp/pg_xlog\n" +
			"  gausskit volume info --volume data0.img --volume data1.img",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usage(fmt.Errorf("volume %q: want list, info, check or copy", args[0]))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.PersistentFlags().StringArrayVar(&f.volumes, "volume", nil, "`device` or image of a group; repeat for each of its volumes")
	cmd.PersistentFlags().StringVar(&f.home, "dss-home", "", "DSS configuration `directory` ($DSS_HOME, default: storage.dssHome of the member file)")
	cmd.AddCommand(f.listCommand(), f.infoCommand(), f.checkCommand(), f.copyCommand())
	return cmd
}

// groups returns the names of the groups and their entry volumes.
func (f *volumeFlags) groups() ([]dss.VG, error) {
	home := cmp.Or(f.home, f.p.env("DSS_HOME"))
	if home == "" {
		file, _ := readMember(cmp.Or(f.p.options.config, f.p.env("GAUSSKIT_CONFIG"), defaultConfig)) // a host may have no member
		home = file.Storage.DSSHome
	}
	if home == "" {
		return nil, usage(errors.New("no volumes were given: use --volume or --dss-home, or set DSS_HOME"))
	}
	vgs, err := dss.OpenVGs(dss.VGsPath(home))
	if err != nil {
		return nil, err
	}
	groups := vgs.Groups()
	if len(groups) == 0 {
		return nil, fmt.Errorf("%s does not list any volume group", dss.VGsPath(home))
	}
	return groups, nil
}

// open takes a path such as "+data/base", opens its volume group ("data"), and returns the rest of
// the path ("base"). The path may omit the group if there is only one.
func (f *volumeFlags) open(name string) (*volume.Group, string, error) {
	group, rest := "", name
	if after, ok := strings.CutPrefix(name, "+"); ok {
		group, rest, _ = strings.Cut(after, "/")
	}
	if rest = strings.Trim(rest, "/"); rest == "" {
		rest = "."
	}
	if len(f.volumes) > 0 {
		g, err := volume.OpenFiles(f.volumes...)
		if err == nil && group != "" && group != g.Info().Name {
			err = errors.Join(usage(fmt.Errorf("%s: the volumes belong to group %s", name, g.Info().Name)), g.Close())
		}
		return g, rest, err
	}
	groups, err := f.groups()
	if err != nil {
		return nil, rest, err
	}
	var known []string
	for _, vg := range groups {
		if vg.Name == group || group == "" && len(groups) == 1 {
			g, err := volume.OpenGroup(vg.Path)
			return g, rest, err
		}
		known = append(known, "+"+vg.Name)
	}
	return nil, rest, usage(fmt.Errorf("%q does not name a volume group: want one of %s, such as %s/base", name, strings.Join(known, ", "), known[0]))
}

// with opens the volume group that a name refers to, reports the group's problems, and runs a
// function on the group.
func (f *volumeFlags) with(cmd *cobra.Command, name string, do func(context.Context, *volume.Group, string) error) error {
	if err := f.p.options.complete(cmd, f.p.env); err != nil {
		return err
	}
	ctx, stop := interruptible(cmd.Context())
	defer stop()
	g, rest, err := f.open(name)
	if err != nil {
		return err
	}
	for _, finding := range g.Findings() {
		fmt.Fprintln(f.p.errOut, f.p.paint(yellow, fmt.Sprint(finding)))
	}
	return errors.Join(do(ctx, g, rest), g.Close())
}

func argument(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}

// listed is one entry in the output of list.
type listed struct {
	Name    string    `json:"name"`
	Type    string    `json:"type"` // file, directory or link
	Size    int64     `json:"size"` // written bytes
	Changed time.Time `json:"changed"`
	Target  string    `json:"target,omitempty"` // target of a link
}

func (f *volumeFlags) listCommand() *cobra.Command {
	all, deleted := false, false
	cmd := &cobra.Command{
		Use:     "list [+GROUP/PATH]",
		Aliases: []string{"ls"},
		Short:   "List a directory of a volume group",
		Args:    count(0, 1, "at most one path"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.with(cmd, argument(args), func(ctx context.Context, g *volume.Group, name string) error {
				fsys := g.FS()
				if deleted {
					var err error
					if fsys, err = g.RecycleFS(); err != nil {
						return err
					}
				}
				found, err := list(ctx, g, fsys, name, all)
				return errors.Join(err, f.p.writeListed(found))
			})
		},
	}
	cmd.Flags().BoolVarP(&all, "recursive", "R", false, "list subdirectories recursively")
	cmd.Flags().BoolVar(&deleted, "deleted", false, "list the remains of deleted files instead, as name#number")
	return cmd
}

// list reads a directory or a file. It returns the readable entries, and an error for the rest.
func list(ctx context.Context, g *volume.Group, fsys *volume.FS, name string, all bool) ([]listed, error) {
	var out []listed
	var errs []error
	err := fs.WalkDir(fsys, name, func(at string, d fs.DirEntry, err error) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			errs = append(errs, err)
			return nil // continue with the entries that could be read
		}
		if at == name && d.IsDir() {
			return nil
		}
		one, err := listedOf(g, strings.TrimPrefix(strings.TrimPrefix(at, name), "/"), d)
		if err != nil {
			errs = append(errs, err)
		} else {
			one.Name = cmp.Or(one.Name, path.Base(name))
			out = append(out, one)
		}
		if d.IsDir() && !all {
			return fs.SkipDir
		}
		return nil
	})
	return out, errors.Join(append(errs, err)...)
}

func listedOf(g *volume.Group, name string, d fs.DirEntry) (listed, error) {
	info, err := d.Info()
	if err != nil {
		return listed{}, err
	}
	one := listed{Name: name, Type: "file", Size: info.Size(), Changed: info.ModTime()}
	switch d.Type() {
	case fs.ModeDir:
		one.Type, one.Size = "directory", 0
	case fs.ModeSymlink:
		one.Type = "link"
		if n, ok := info.Sys().(*volume.Node); ok {
			one.Target, err = g.LinkTarget(n)
		}
	}
	return one, err
}

func (p *program) writeListed(found []listed) error {
	if p.options.output == outputJSON {
		return p.writeJSON(append([]listed{}, found...))
	}
	t := table{head: []string{"TYPE", "BYTES", "CHANGED", "NAME"}}
	for _, one := range found {
		size, name := "", one.Name
		if one.Type == "file" {
			size = fmt.Sprint(one.Size)
		}
		if one.Type == "link" {
			name += " -> " + one.Target
		}
		t.add(cell{text: one.Type}, cell{text: size}, cell{text: one.Changed.Format(time.DateTime)}, cell{text: name})
	}
	t.write(p, p.out)
	return nil
}
