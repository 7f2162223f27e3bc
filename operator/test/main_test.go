// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/operator/internal/kubelab"
)

// The images of the tests. Without OLDPGBIN, PGBIN or GAUSSHOME, the tests that need one are skipped.
const (
	operatorImage  = "gausskit-operator:0.7.0" // the chart's default
	nextImage      = "gausskit-operator:next"
	releasedImage  = "gausskit-operator:released"
	postgresImage  = "postgres:installed"
	olderImage     = "postgres:older-minor"
	newerImage     = "postgres:newer-major"
	otherLibcImage = "postgres:other-libc"
	backupImage    = "postgres:pgbackrest"
	noCitextImage  = "postgres:no-citext"
	brokenImage    = "postgres:broken-library"
	poolerImage    = "pgbouncer:installed"
	exporterImage  = "exporter:installed"
	gaussImage     = "opengauss:installed"
)

// TestMain starts the cluster, and runs this program again inside it.
func TestMain(m *testing.M) {
	flag.Parse()
	isListing := flag.Lookup("test.list").Value.String() != ""
	if isListing || os.Getenv(insideVariable) != "" || kubelab.Missing(kubelab.Options{}) != nil {
		os.Exit(m.Run())
	}
	if err := runInside(context.Background()); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

const insideVariable = "GAUSSKIT_KUBELAB_INSIDE"

func runInside(ctx context.Context) (err error) {
	bin, err := os.MkdirTemp("", "operator")
	if err != nil {
		return err
	}
	defer os.RemoveAll(bin)
	images, err := buildImages(ctx, bin)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "kubelab")
	if err != nil {
		return err
	}
	lab, err := kubelab.Start(ctx, dir, kubelab.Options{})
	if err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, lab.Close()); err != nil {
			err = fmt.Errorf("%w; the logs of Kubernetes are in %s", err, dir)
		} else {
			err = os.RemoveAll(dir)
		}
	}()
	if err := lab.Import(ctx, images...); err != nil {
		return err
	}
	tests := lab.Command(ctx, os.Args[0], os.Args[1:]...)
	tests.Env, tests.Stdout, tests.Stderr = append(tests.Env, insideVariable+"="+dir, "PATH="+bin+":"+os.Getenv("PATH")), os.Stdout, os.Stderr
	return tests.Run()
}

// installedBin returns the directory of the PostgreSQL programs in PATH, or of Debian's newest.
func installedBin() string {
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres"); len(found) > 0 {
		return filepath.Dir(found[len(found)-1])
	}
	path, _ := exec.LookPath("postgres") // the image then reports what is missing
	path, _ = filepath.EvalSymlinks(path)
	return filepath.Dir(path)
}

// buildOperator compiles the source tree in root into bin.
func buildOperator(ctx context.Context, name, root, bin string) (kubelab.Image, error) {
	for _, build := range [][]string{{"-C", root, "./cmd/gausskit"}, {"-C", root + "/operator", "./cmd/gausskit-operator", "./cmd/gausskit-pod"}} {
		cmd := exec.CommandContext(ctx, "go", append([]string{"build", build[0], build[1], "-ldflags=-s", "-o", bin + "/"}, build[2:]...)...)
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			return kubelab.Image{}, fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
	}
	operator := kubelab.BinaryImage(name, filepath.Join(bin, "gausskit-operator"))
	operator.Layers = append(operator.Layers, kubelab.Layer{"/gausskit": {Source: filepath.Join(bin, "gausskit")}, "/gausskit-pod": {Source: filepath.Join(bin, "gausskit-pod")}})
	return operator, nil
}

func buildImages(ctx context.Context, bin string) ([]kubelab.Image, error) {
	operator, err := buildOperator(ctx, operatorImage, "../..", bin)
	if err != nil {
		return nil, err
	}
	installed, err := kubelab.PostgresImage(ctx, postgresImage, installedBin())
	if err != nil {
		return nil, err
	}
	next := operator
	next.Name = nextImage
	lib := filepath.Join(installedBin(), "../lib")
	images := []kubelab.Image{
		built(operator, "operator.tar"), next, installed,
		variant(installed, otherLibcImage, kubelab.Layer{"/bin/getconf": {Content: "#!/bin/sh\necho glibc 9.9\n", Mode: 0o755}}),
		variant(installed, noCitextImage, kubelab.Layer{lib + "/citext.so": {Link: "absent"}}),
		variant(installed, brokenImage, kubelab.Layer{lib + "/pg_stat_statements.so": {Content: "not a library"}}),
	}
	for _, build := range []func(context.Context) (kubelab.Image, error){buildBackup, buildPooler, buildExporter, buildOlder, buildNewer, buildOpenGauss} {
		if image, err := build(ctx); err != nil {
			return nil, err
		} else if image.Name != "" {
			images = append(images, image)
		}
	}
	if root := os.Getenv("RELEASED"); root != "" {
		image, err := buildOperator(ctx, releasedImage, root, filepath.Join(bin, "released"))
		if err != nil {
			return nil, err
		}
		images = append(images, image)
	}
	for i, home := range filepath.SplitList(os.Getenv("GAUSSHOMES")) {
		image, err := kubelab.OpenGaussImage(ctx, fmt.Sprint("opengauss:", i), home)
		if err != nil {
			return nil, err
		}
		images = append(images, image)
	}
	more, err := competitorImages(ctx, installed)
	return append(images, more...), err
}

func variant(image kubelab.Image, name string, layer kubelab.Layer) kubelab.Image {
	image.Name, image.Layers = name, append(slices.Clip(image.Layers), layer)
	return image
}

// built returns the image that the script build-images has saved in IMAGES, if there is one.
func built(image kubelab.Image, file string) kubelab.Image {
	archive := filepath.Join(os.Getenv("IMAGES"), file)
	if _, err := os.Stat(archive); err != nil {
		return image
	}
	fmt.Println("using", archive)
	return kubelab.Image{Name: image.Name, Archive: archive, Nodes: image.Nodes}
}

func isInstalled(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}

func buildBackup(ctx context.Context) (kubelab.Image, error) {
	if !isInstalled("pgbackrest") {
		return kubelab.Image{}, nil
	}
	image, err := kubelab.PostgresImage(ctx, backupImage, installedBin(), "pgbackrest")
	image.Nodes = kubelab.Workers()
	return built(image, "postgres.tar"), err
}

func buildPooler(ctx context.Context) (kubelab.Image, error) {
	if !isInstalled("pgbouncer") {
		return kubelab.Image{}, nil
	}
	image, err := kubelab.ShellImage(ctx, poolerImage)
	layer, layerErr := kubelab.ProgramLayer(ctx, "pgbouncer")
	image.Layers = append(image.Layers, layer)
	return image, errors.Join(err, layerErr)
}

const exporter = "prometheus-postgres-exporter"

func buildExporter(ctx context.Context) (kubelab.Image, error) {
	if !isInstalled(exporter) {
		return kubelab.Image{}, nil
	}
	layer, err := kubelab.ProgramLayer(ctx, exporter)
	return kubelab.Image{Name: exporterImage, Layers: []kubelab.Layer{layer}, Entrypoint: []string{"/usr/local/bin/" + exporter}}, err
}

func buildOlder(ctx context.Context) (kubelab.Image, error) {
	if older := untidy.OlderMinor(installedBin()); older != installedBin() {
		return kubelab.PostgresImage(ctx, olderImage, older)
	}
	return kubelab.Image{}, nil
}

// buildNewer adds the libraries and time zones of the installed programs, as an image of the same distribution has them.
func buildNewer(ctx context.Context) (kubelab.Image, error) {
	if os.Getenv("PGBIN") == "" {
		return kubelab.Image{}, nil
	}
	image, err := kubelab.PostgresImage(ctx, newerImage, os.Getenv("PGBIN"))
	if err != nil {
		return image, err
	}
	installed, err := kubelab.PostgresImage(ctx, postgresImage, installedBin())
	if err != nil {
		return image, err
	}
	system := installed.Layers[len(installed.Layers)-1]
	maps.DeleteFunc(system, func(path string, _ kubelab.File) bool { return strings.Contains(path, "/postgresql/") })
	image.Layers = append(image.Layers, system)
	return image, nil
}

func buildOpenGauss(ctx context.Context) (kubelab.Image, error) {
	home := os.Getenv("GAUSSHOME")
	if home == "" {
		return kubelab.Image{}, nil
	}
	image, err := kubelab.OpenGaussImage(ctx, gaussImage, home)
	image.Nodes = kubelab.Workers()
	return built(image, "opengauss.tar"), err
}
