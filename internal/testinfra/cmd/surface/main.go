// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command surface prints the parts of a source tree's interface that apidiff does not see:
// commands, flags, JSON names, configuration keys, routes and metrics, one per line, sorted. "make
// compat" fails if a line printed for a release is missing for the current tree.
//
// Usage:
//
//	go run ./internal/testinfra/cmd/surface [-go] DIR
//
// With -go, it prints the exported Go names instead, which "make api" saves in .ci/api.txt.
//
// Configuration keys are the JSON names of the fields of member.Config and ha.Settings. Routes come
// from openapi.json, and metrics from the tables in docs. Tests in the respective packages verify
// that both match the code.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

func main() {
	var lines []string
	var err error
	switch {
	case len(os.Args) == 2:
		lines, err = surface(context.Background(), os.Args[1])
	case len(os.Args) == 3 && os.Args[1] == "-go":
		lines, err = exportedNames(os.DirFS(os.Args[2]))
	default:
		fmt.Fprintln(os.Stderr, "usage: surface [-go] DIR")
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "surface:", err)
		os.Exit(1)
	}
	fmt.Println(strings.Join(lines, "\n"))
}

func surface(ctx context.Context, dir string) ([]string, error) {
	tree := os.DirFS(dir)
	fields, fieldsErr := jsonNames(tree)
	paths, pathsErr := routes(tree)
	series, seriesErr := metrics(tree)
	usage, usageErr := commandLine(ctx, dir)
	lines := slices.Concat(fields, paths, series, usage)
	slices.Sort(lines)
	return slices.Compact(lines), errors.Join(fieldsErr, pathsErr, seriesErr, usageErr)
}

// jsonNames lists the serialized name of each tagged field of an exported struct in a public package.
func jsonNames(tree fs.FS) (lines []string, err error) {
	err = eachPublicFile(tree, func(pkg string, file *ast.File) {
		for node := range ast.Preorder(file) {
			if spec, ok := node.(*ast.TypeSpec); ok && spec.Name.IsExported() {
				lines = append(lines, taggedFields(pkg, spec)...)
			}
		}
	})
	return lines, err
}

// eachPublicFile parses the Go files of the public packages, without their tests.
func eachPublicFile(tree fs.FS, visit func(pkg string, file *ast.File)) error {
	private := []string{"internal", "examples", "operator", "test", "testdata", "tools", ".git"}
	return fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains(private, entry.Name()):
			return fs.SkipDir
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		visit(path.Dir(name), file)
		return nil
	})
}

func taggedFields(pkg string, spec *ast.TypeSpec) (lines []string) {
	for node := range ast.Preorder(spec.Type) {
		field, ok := node.(*ast.Field)
		if !ok || field.Tag == nil {
			continue
		}
		key, _, _ := strings.Cut(reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json"), ",")
		for _, name := range field.Names {
			if key != "" && key != "-" {
				lines = append(lines, fmt.Sprintf("json %s.%s.%s %s", pkg, spec.Name, name, key))
			}
		}
	}
	return lines
}

// routes lists each method and path of the HTTP API, and each of their parameters.
func routes(tree fs.FS) (lines []string, err error) {
	text, err := fs.ReadFile(tree, "ha/httpapi/openapi.json")
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // the first release has no HTTP API
	} else if err != nil {
		return nil, err
	}
	type parameter struct {
		Name string
		Ref  string `json:"$ref"`
	}
	var api struct {
		Paths      map[string]map[string]struct{ Parameters []parameter }
		Components struct{ Parameters map[string]parameter }
	}
	if err := json.Unmarshal(text, &api); err != nil {
		return nil, fmt.Errorf("read openapi.json: %w", err)
	}
	for url, methods := range api.Paths {
		for method, operation := range methods {
			route := "route " + strings.ToUpper(method) + " " + url
			lines = append(lines, route)
			for _, p := range operation.Parameters {
				if p.Ref != "" {
					p = api.Components.Parameters[path.Base(p.Ref)]
				}
				lines = append(lines, route+" "+p.Name)
			}
		}
	}
	return lines, nil
}

func metrics(tree fs.FS) (lines []string, err error) {
	var pages []string
	for _, pattern := range []string{"docs/*.md", "docs/*/*.md"} { // earlier releases have no folders
		found, err := fs.Glob(tree, pattern)
		if err != nil {
			return nil, err
		}
		pages = append(pages, found...)
	}
	row := regexp.MustCompile("(?m)^\\| `(gausskit_\\w+)")
	for _, page := range pages {
		text, err := fs.ReadFile(tree, page)
		if err != nil {
			return nil, err
		}
		for _, match := range row.FindAllSubmatch(text, -1) {
			lines = append(lines, "metric "+string(match[1]))
		}
	}
	return lines, nil
}

// commandLine builds the gausskit command and lists the commands and flags in its help texts.
func commandLine(ctx context.Context, dir string) ([]string, error) {
	if _, err := os.Stat(filepath.Join(dir, "cmd", "gausskit")); errors.Is(err, fs.ErrNotExist) {
		return nil, nil // the first release has no command
	}
	temp, err := os.MkdirTemp("", "surface")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp)
	program := filepath.Join(temp, "gausskit")
	if out, err := exec.CommandContext(ctx, "go", "build", "-C", dir, "-ldflags=-w", "-o", program, "./cmd/gausskit").CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build the command in %s: %w: %s", dir, err, out)
	}
	return commands(func(args []string) (string, error) {
		out, err := exec.CommandContext(ctx, program, slices.Concat(args, []string{"--help"})...).Output()
		return string(out), err
	}, nil)
}

// commands lists the command selected by args, its flags, and its subcommands.
func commands(help func(args []string) (string, error), args []string) ([]string, error) {
	name := strings.Join(slices.Concat([]string{"gausskit"}, args), " ")
	text, err := help(args)
	if err != nil {
		return nil, fmt.Errorf("%s --help: %w", name, err)
	}
	_, text, found := strings.Cut(text, "Usage:\n")
	if !found {
		return nil, fmt.Errorf("%s --help prints no usage", name)
	}
	flag := regexp.MustCompile(`(?m)^ +(?:(-\w), )?(--[\w-]+)( \w+)?`)
	subcommand := regexp.MustCompile(`(?m)^  ([a-z][\w-]*) `)
	lines := []string{"command " + name}
	for _, section := range strings.Split(text, "\n\n")[1:] {
		title, body, _ := strings.Cut(section, "\n")
		switch title {
		case "Examples:":
		case "Aliases:":
			for alias := range strings.SplitSeq(strings.TrimSpace(body), ", ") {
				lines = append(lines, "alias "+name+" "+alias)
			}
		case "Flags:", "Global Flags:":
			for _, match := range flag.FindAllStringSubmatch(body, -1) {
				takes := ""
				if match[3] != "" {
					takes = " VALUE"
				}
				lines = append(lines, "flag "+name+" "+match[2]+takes)
				if match[1] != "" {
					lines = append(lines, "flag "+name+" "+match[1]+" is "+match[2])
				}
			}
		default:
			for _, match := range subcommand.FindAllStringSubmatch(body, -1) {
				below, err := commands(help, slices.Concat(args, match[1:]))
				if err != nil {
					return nil, err
				}
				lines = append(lines, below...)
			}
		}
	}
	return lines, nil
}
