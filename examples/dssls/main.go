// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command dssls inspects DSS volume groups without a server. It lists, checks and extracts files
// from devices or device images, and never writes to them.
//
//	go run -C examples ./dssls -h
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/dss/volume"
)

const usage = `Usage: dssls [flags] volume ...

Inspects a DSS volume group without a server. The volumes are block devices
or images of them, in any order; the entry volume must be among them.

  dssls /dev/dss-dba                     list the root directory
  dssls -l -R /dev/dss-dba               list everything, with sizes and times
  dssls -path +data/pg_xlog data0.img data1.img
  dssls -info -group /dev/dss-dba        the group, its volumes, space and redo log
  dssls -check data0.img data1.img       check all metadata
  dssls -copy +data/base -to /tmp/base data0.img data1.img
  dssls -copy pg_xlog/0001 -to - data0.img | xxd

Flags:
`

const exits = `
The volumes are only read, and no file is overwritten. Exit status: 0 on success,
1 if an operation failed or -check found a fault, 2 for invalid flags.
`

// options holds the command-line arguments.
type options struct {
	path      string
	long      bool
	recursive bool
	recycle   bool
	info      bool
	check     bool
	copy      string
	to        string
	group     bool
	volumes   []string
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], time.Local, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run implements main and returns the exit status.
func run(ctx context.Context, args []string, zone *time.Location, out, errs io.Writer) int {
	o, err := parse(args, out, errs)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		fmt.Fprintf(errs, "dssls: %v\nTry dssls -h.\n", err)
		return 2
	}
	if err := o.work(ctx, zone, out, errs); err != nil {
		complain(errs, err)
		return 1
	}
	return 0
}

func parse(args []string, out, errs io.Writer) (*options, error) {
	o := &options{}
	flags := flag.NewFlagSet("dssls", flag.ContinueOnError)
	flags.StringVar(&o.path, "path", "", "list this `file` or directory (\"+group/dir\" or \"dir\") instead of the root")
	flags.BoolVar(&o.long, "l", false, "use the long format: type, allocated and written bytes, time, file number and link target")
	flags.BoolVar(&o.recursive, "R", false, "list directories recursively")
	flags.BoolVar(&o.recycle, "recycle", false, "list or copy deleted files instead; they are shown as name#number")
	flags.BoolVar(&o.info, "info", false, "show the volume group, its volumes, its space usage and its redo log")
	flags.BoolVar(&o.check, "check", false, "check all metadata")
	flags.StringVar(&o.copy, "copy", "", "copy this `file` or directory out of the group")
	flags.StringVar(&o.to, "to", "", "destination of -copy: a `path` that does not exist yet, or - for standard output")
	flags.BoolVar(&o.group, "group", false, "open the group's other volumes at the paths stored in its metadata")
	flags.SetOutput(io.Discard)
	if err := flags.Parse(args); errors.Is(err, flag.ErrHelp) {
		flags.SetOutput(out)
		fmt.Fprint(out, usage)
		flags.PrintDefaults()
		fmt.Fprint(out, exits)
		return nil, err
	} else if err != nil {
		return nil, err
	}
	o.volumes = flags.Args()
	return o, o.validate()
}

func (o *options) validate() error {
	var errs []error
	modes := 0
	for _, set := range []bool{o.info, o.check, o.copy != ""} {
		if set {
			modes++
		}
	}
	list := o.path != "" || o.long || o.recursive
	if modes > 1 || modes == 1 && list {
		errs = append(errs, errors.New("-info, -check, -copy and the listing flags are mutually exclusive"))
	}
	if (o.copy == "") != (o.to == "") {
		errs = append(errs, errors.New("-copy and -to must be used together"))
	}
	if o.recycle && (o.info || o.check) {
		errs = append(errs, errors.New("-recycle applies only to listing and -copy"))
	}
	switch {
	case len(o.volumes) == 0:
		errs = append(errs, errors.New("specify at least one volume (a device or an image)"))
	case o.group && len(o.volumes) > 1:
		errs = append(errs, errors.New("with -group, specify only the entry volume"))
	}
	return errors.Join(errs...)
}

// work opens the group and performs the requested operation.
func (o *options) work(ctx context.Context, zone *time.Location, out, errs io.Writer) error {
	open := volume.OpenFiles
	if o.group {
		open = func(names ...string) (*volume.Group, error) { return volume.OpenGroup(names[0]) }
	}
	g, err := open(o.volumes...)
	if err != nil {
		return err
	}
	defer g.Close()
	if o.check {
		return check(ctx, g, out)
	}
	for _, f := range g.Findings() {
		fmt.Fprintf(errs, "dssls: %v\n", f)
	}
	if o.info {
		return info(g, zone, out)
	}
	fsys := g.FS()
	if o.recycle {
		if fsys, err = g.RecycleFS(); err != nil {
			return err
		}
	}
	if o.copy != "" {
		name, err := inside(g, o.copy)
		if err != nil {
			return err
		}
		if o.to == "-" {
			return fsys.CopyFile(ctx, name, out)
		}
		_, err = fsys.CopyOut(ctx, name, o.to)
		return err
	}
	name, err := inside(g, o.path)
	if err != nil {
		return err
	}
	l := lister{g: g, fsys: fsys, zone: zone, long: o.long, recursive: o.recursive, out: out}
	return l.list(ctx, name)
}

// inside converts a path such as "+group/dir", "/dir", "dir/" or "" to a path relative to the
// group's root.
func inside(g *volume.Group, path string) (string, error) {
	if rest, ok := strings.CutPrefix(path, "+"); ok {
		group, rest, _ := strings.Cut(rest, "/")
		if group != g.Info().Name {
			return "", fmt.Errorf("%s: the path is not in volume group %s", path, g.Info().Name)
		}
		path = rest
	}
	if path = strings.Trim(path, "/"); path == "" {
		path = "."
	}
	return path, nil
}

// complain prints each line of a possibly joined error.
func complain(errs io.Writer, err error) {
	for line := range strings.Lines(err.Error() + "\n") {
		fmt.Fprintf(errs, "dssls: %s", line)
	}
}
