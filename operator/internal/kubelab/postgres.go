// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const systemPath = "/usr/local/bin:/usr/bin:/bin"

// ShellImage returns an image with the programs of a static BusyBox in /bin, and with the users
// root and postgres (999). It runs as root.
func ShellImage(ctx context.Context, name string) (Image, error) {
	busybox, err := exec.LookPath("busybox")
	var applets []byte
	if err == nil {
		applets, err = exec.CommandContext(ctx, busybox, "--list").Output()
	}
	if err != nil {
		return Image{}, fmt.Errorf("kubelab: list the programs of busybox: %w", err)
	}
	layer := Layer{
		"/tmp":               {Dir: true, Mode: 0o1777},
		"/usr/bin/env":       {Link: "/bin/busybox"},
		"/etc/passwd":        {Content: "root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/var/lib/postgresql:/bin/sh\n"},
		"/etc/group":         {Content: "root:x:0:\npostgres:x:999:\n"},
		"/etc/nsswitch.conf": {Content: "passwd: files\ngroup: files\nhosts: files dns\n"},
	}
	for applet := range strings.FieldsSeq(string(applets)) {
		layer["/bin/"+applet] = File{Link: "busybox"}
	}
	layer["/bin/busybox"] = File{Source: busybox}
	return Image{Name: name, Layers: []Layer{layer}, Env: []string{"PATH=" + systemPath}}, nil
}

// PostgresImage returns [ShellImage] with the PostgreSQL installation whose programs are in binDir,
// without JIT. All files have the same paths as on the host, and binDir is first in PATH. The
// image runs as user 999, with the locale C.UTF-8. See [ProgramLayer] for extra.
func PostgresImage(ctx context.Context, name, binDir string, extra ...string) (Image, error) {
	image, err := ShellImage(ctx, name)
	if err != nil {
		return Image{}, err
	}
	layer, err := postgresLayer(ctx, binDir)
	if err != nil {
		return Image{}, fmt.Errorf("kubelab: collect PostgreSQL from %s: %w", binDir, err)
	}
	image.Layers = append(image.Layers, layer)
	if len(extra) > 0 {
		programs, err := ProgramLayer(ctx, extra...)
		if err != nil {
			return Image{}, err
		}
		for path := range layer {
			delete(programs, path)
		}
		image.Layers = append(image.Layers, programs)
	}
	image.User, image.Env = "999:999", []string{"PATH=" + binDir + ":" + systemPath, "LANG=C.UTF-8"}
	return image, nil
}

// OpenGaussImage returns [ShellImage] with the openGauss installation in home, under the same path.
func OpenGaussImage(ctx context.Context, name, home string) (Image, error) {
	image, err := ShellImage(ctx, name)
	if err != nil {
		return Image{}, err
	}
	programs, _ := filepath.Glob(filepath.Join(home, "bin", "*"))
	modules, _ := filepath.Glob(filepath.Join(home, "lib", "*.so*"))
	layer := Layer{}
	err = errors.Join(layer.addPrograms(ctx, slices.Concat(programs, modules, []string{"/usr/bin/locale"})),
		layer.addTree(home), layer.addTree("/usr/lib/locale/C.utf8"), layer.addTree("/usr/share/zoneinfo"))
	if err != nil {
		return Image{}, fmt.Errorf("kubelab: collect openGauss from %s: %w", home, err)
	}
	image.Layers = append(image.Layers, layer)
	image.Env = append(image.Env, "GAUSSHOME="+home)
	return image, nil
}

// ProgramLayer returns a layer with programs or shared libraries of the host, and the libraries
// that they need, under their paths on the host. A name without a slash is looked up in PATH, and
// is in the PATH of [ShellImage] too.
func ProgramLayer(ctx context.Context, programs ...string) (Layer, error) {
	layer := Layer{}
	var paths []string
	for _, program := range programs {
		path := program
		if !strings.Contains(program, "/") {
			var err error
			if path, err = exec.LookPath(program); err != nil {
				return nil, fmt.Errorf("kubelab: collect programs: %w", err)
			}
			layer["/usr/local/bin/"+program] = File{Link: path}
		}
		paths = append(paths, path)
	}
	if err := layer.addPrograms(ctx, paths); err != nil {
		return nil, fmt.Errorf("kubelab: collect programs: %w", err)
	}
	return layer, nil
}

func postgresLayer(ctx context.Context, binDir string) (Layer, error) {
	out, err := exec.CommandContext(ctx, filepath.Join(binDir, "pg_config"), "--sharedir", "--pkglibdir").Output()
	if err != nil {
		return nil, err
	}
	share, lib, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	// In a conda prefix these directories also hold the files of other packages.
	programs := []string{"/usr/bin/locale"}
	for _, pattern := range []string{"pg*", "post*", "psql", "initdb", "create*", "drop*", "*db"} {
		found, _ := filepath.Glob(filepath.Join(binDir, pattern))
		programs = append(programs, found...)
	}
	modules, _ := filepath.Glob(filepath.Join(lib, "*.so"))
	foreign := regexp.MustCompile(`^(lib|llvmjit)|plperl|plpython|pltcl`)
	for _, module := range modules {
		if name := filepath.Base(module); name == "libpqwalreceiver.so" || !foreign.MatchString(name) {
			programs = append(programs, module)
		}
	}
	layer := Layer{}
	err = errors.Join(layer.addPrograms(ctx, programs), layer.addTree(share), layer.addTree("/usr/lib/locale/C.utf8"))
	if _, own := layer[filepath.Join(share, "zoneinfo", "UTC")]; !own {
		err = errors.Join(err, layer.addTree("/usr/share/zoneinfo"))
	}
	return layer, err
}

func (layer Layer) addPrograms(ctx context.Context, paths []string) error {
	for _, path := range paths {
		layer[path] = File{Source: path}
	}
	// ldd fails if one of the files is static or a script, and still lists the others.
	out, err := exec.CommandContext(ctx, "ldd", paths...).Output()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		return err
	}
	for _, match := range regexp.MustCompile(`(?m)\s(/\S+) \(0x`).FindAllStringSubmatch(string(out), -1) {
		layer[filepath.Clean(match[1])] = File{Source: match[1]}
	}
	return ctx.Err()
}

// addTree adds the files under root, except documentation and translations.
func (layer Layer) addTree(root string) error {
	skipped := []string{"man", "doc", "gtk-doc", "info", "locale", "terminfo", "right", "posix"}
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && slices.Contains(skipped, entry.Name()) {
			return fs.SkipDir
		}
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			layer[path] = File{Source: path}
		}
		return nil
	})
}
