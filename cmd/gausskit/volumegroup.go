// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/dss/volume"
	"github.com/gausskit/gausskit/ha"
)

// groupInfo describes a volume group. Sizes are in bytes.
type groupInfo struct {
	Name    string       `json:"name"`
	Created time.Time    `json:"created"`
	Size    int64        `json:"size"`
	Used    int64        `json:"used"`
	Free    int64        `json:"free"`
	Pending int          `json:"pendingRedo"` // batches of the redo log that are not applied
	Volumes []volumeInfo `json:"volumes"`
}

type volumeInfo struct {
	ID     int    `json:"id"`
	State  string `json:"state"`
	Size   int64  `json:"size"`
	Free   int64  `json:"free"`
	Path   string `json:"path"`             // the path that the group's servers use
	Device string `json:"device,omitempty"` // the path that was opened; empty if the volume was not given
}

func (f *volumeFlags) infoCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "info [+GROUP]",
		Short: "Show a volume group, its volumes and its space usage",
		Args:  count(0, 1, "at most one group"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.with(cmd, groupOf(args), func(_ context.Context, g *volume.Group, _ string) error {
				use, errUse := g.Usage()
				redo, errRedo := g.Redo()
				info := groupInfo{Name: g.Info().Name, Created: g.Info().Created, Size: use.Size, Used: use.Used, Free: use.Free}
				if redo != nil {
					info.Pending = len(redo.Pending)
				}
				for _, v := range g.Volumes() {
					info.Volumes = append(info.Volumes, volumeInfo{v.ID, v.State.String(), v.Size, v.Free, v.Path, v.Device})
				}
				return errors.Join(f.p.writeGroup(&info), errUse, errRedo)
			})
		},
	}
}

// groupOf returns the group named in args, where the leading plus is optional.
func groupOf(args []string) string {
	if name := argument(args); name != "" && name[0] != '+' {
		return "+" + name
	}
	return argument(args)
}

func (p *program) writeGroup(g *groupInfo) error {
	if p.options.output == outputJSON {
		return p.writeJSON(g)
	}
	fmt.Fprintf(p.out, "%s: %s, %s used, %s free, created %s\n", p.paint(bold, "+"+g.Name),
		ha.Bytes(g.Size), ha.Bytes(g.Used), ha.Bytes(g.Free), g.Created.Format(time.DateTime))
	if g.Pending > 0 {
		fmt.Fprintf(p.out, "%d batches of its redo log are not applied\n", g.Pending)
	}
	t := table{head: []string{"VOLUME", "STATE", "SIZE", "FREE", "PATH", "OPENED AS"}}
	for _, v := range g.Volumes {
		device := cell{text: v.Device}
		if v.Device == "" {
			device = cell{"missing", red}
		}
		t.add(cell{text: fmt.Sprint(v.ID)}, cell{text: v.State}, cell{text: ha.Bytes(v.Size).String()}, cell{text: ha.Bytes(v.Free).String()},
			cell{text: v.Path}, device)
	}
	t.write(p, p.out)
	return nil
}

func (f *volumeFlags) checkCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "check [+GROUP]",
		Short: "Check a volume group for corruption",
		Args:  count(0, 1, "at most one group"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.with(cmd, groupOf(args), func(ctx context.Context, g *volume.Group, _ string) error {
				found := []finding{}
				done, err := g.Check(ctx, func(x volume.Finding) {
					severity := severityWarning
					if x.Severity == volume.Fault {
						severity = severityError
					}
					found = append(found, finding{severity, strings.TrimPrefix(x.String(), x.Severity.String()+": ")})
				})
				if err != nil {
					return err
				}
				err = f.p.writeFindings(found)
				if f.p.options.output != outputJSON {
					fmt.Fprintf(f.p.out, "%d directories, %d files and %d links were checked\n", done.Directories, done.Files, done.Links)
				}
				return err
			})
		},
	}
}

func (f *volumeFlags) copyCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "copy +GROUP/PATH TO",
		Short: "Copy a file or a directory out of a volume group",
		Long:  "Copy a file, or a directory recursively, to a path that does not exist yet. Use - for standard output.",
		Args:  count(2, 2, "a path in a group and a destination"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.with(cmd, args[0], func(ctx context.Context, g *volume.Group, name string) error {
				if args[1] == "-" {
					return g.FS().CopyFile(ctx, name, f.p.out)
				}
				files, err := g.FS().CopyOut(ctx, name, args[1])
				if files > 0 || err == nil {
					fmt.Fprintf(f.p.errOut, "%d files copied to %s\n", files, plain(args[1]))
				}
				return err
			})
		},
	}
}
