// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tools

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/server"
)

// Main runs the program that argv[0] names, and returns its exit code.
func Main(argv []string, stdout, stderr io.Writer) int {
	name := filepath.Base(argv[0])
	program, _ := absolute(argv[0]) // without it, the default release applies
	release, err := server.ReleaseOf(program)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	if slices.Contains(argv[1:], "--version") || slices.Contains(argv[1:], "-V") {
		fmt.Fprintln(stdout, name, release.Banner())
		return 0
	}
	switch name {
	case "gaussdb":
		return gaussdb(release, argv, stdout, stderr)
	case "dssserver":
		return dssServer(argv, stdout, stderr)
	case "dsscmd":
		return dssCmd(argv, stdout)
	case "gs_ctl":
		return gsCtl(argv, stdout)
	case "gs_guc":
		return gsGuc(argv, stdout, stderr)
	case "gs_initdb":
		return gsInitdb(argv, stdout)
	case "gsql":
		return gsql(argv, stdout, stderr)
	case "gs_encrypt":
		return gsEncrypt(argv, stdout, stderr)
	case "pg_controldata":
		return pgControldata(argv, stdout, stderr)
	}
	fmt.Fprintf(stderr, "%s: not a program of the simulated openGauss\n", name)
	return 127
}

// gaussdb runs the server: -D directory [-M mode] [-z cluster mode] [-p port] [-c name=value]. With
// --single it runs the statements on its standard input in a database instead.
func gaussdb(release server.Release, argv []string, stdout, stderr io.Writer) int {
	fatal := func(format string, args ...any) int {
		fmt.Fprintf(stderr, " 0 [BACKEND] FATAL:  "+format+"\n", args...)
		return 1
	}
	o := server.Options{Release: release, Dir: os.Getenv("PGDATA"), Mode: opengauss.ModeNormal, Argv: slices.Clone(argv), Set: map[string]string{}}
	if exe, err := absolute(argv[0]); err == nil {
		o.Argv[0] = exe
	}
	show := ""
	single := len(argv) > 1 && argv[1] == "--single"
	for i := 1; i < len(argv); i++ {
		flag := argv[i]
		if flag == "--single_node" || single && (i == 1 || i == len(argv)-1 && !strings.HasPrefix(flag, "-")) {
			continue
		}
		if i+1 == len(argv) {
			return fatal("invalid argument: %q", flag)
		}
		i++
		switch flag {
		case "-D":
			o.Dir = argv[i]
		case "-M":
			mode, ok := startModes[argv[i]]
			if !ok {
				return fatal("the options of -M is not recognized")
			}
			o.Mode = mode
		case "-z":
			o.Following = argv[i] == "cluster_standby"
			if !o.Following && argv[i] != "cluster_primary" {
				return fatal("the options of -z is not recognized")
			}
		case "-p":
			if _, err := fmt.Sscan(argv[i], &o.Port); err != nil {
				return fatal("invalid argument for option -p: %q", argv[i])
			}
		case "-u":
			if n, err := strconv.ParseInt(argv[i], 10, 64); err == nil && n <= release.Catalog {
				o.Release.Catalog = n
				continue
			}
			fmt.Fprintf(stderr, "gaussdb: invalid argument for option -u: %q, GRAND_VERSION_NUM is %d\n", argv[i], release.Catalog)
			return 1
		case "-C":
			show = argv[i]
		case "-c":
			name, value, ok := strings.Cut(argv[i], "=")
			if !ok {
				return fatal("-c %s requires a value", argv[i])
			}
			o.Set[strings.ToLower(name)] = value
		default:
			return fatal("invalid argument: %q", flag)
		}
	}
	if o.Dir == "" {
		return fatal("gaussdb does not know where to find the server configuration file.")
	}
	if err := os.Chdir(o.Dir); err != nil {
		return fatal("could not access directory %q: %v", o.Dir, err)
	}
	if show != "" {
		return server.Show(o, show, stdout, stderr)
	}
	if single {
		return server.Single(o, os.Stdin, stdout, stderr)
	}
	return server.Run(o, stderr)
}

// startModes are the values of -M.
var startModes = map[string]opengauss.ServerMode{
	"normal": opengauss.ModeNormal, "primary": opengauss.ModePrimary, "standby": opengauss.ModeStandby,
	"cascade_standby": opengauss.ModeCascade, "pending": opengauss.ModePending,
	"hadr_main_standby": opengauss.ModeMainStandby,
}

// absolute returns the path of the program itself.
func absolute(argv0 string) (string, error) {
	if strings.Contains(argv0, "/") {
		return filepath.Abs(argv0)
	}
	if found, err := exec.LookPath(argv0); err == nil { // keep the symlink's path, because the key files are in its directory
		return filepath.Abs(found)
	}
	exe, err := os.Executable()
	return filepath.Join(filepath.Dir(exe), argv0), err
}
