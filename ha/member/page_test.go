// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"encoding"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
)

var update = flag.Bool("update", false, "rewrite the generated parts of the manual") // read-only

// key is one key of a configuration.
type key struct {
	name    string // "store.endpoints"
	comment string // key for the comment lookup, such as "Store.Endpoints"
	typ     reflect.Type
}

func keysOf(typ reflect.Type, prefix string) []key {
	var all []key
	for i := range typ.NumField() {
		f := typ.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" || !f.IsExported() {
			continue
		}
		of := f.Type
		for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
			if of.Kind() == reflect.Slice && of.Elem().Kind() == reflect.Struct {
				name += "[]"
			}
			of = of.Elem()
		}
		k := key{prefix + name, typ.Name() + "." + f.Name, f.Type}
		all = append(all, k)
		leaves := []reflect.Type{reflect.TypeFor[member.Secret](), reflect.TypeFor[ha.Settings](), reflect.TypeFor[member.Program]()}
		if of.Kind() == reflect.Struct && !slices.Contains(leaves, of) {
			all = append(all, keysOf(of, k.name+".")...)
		}
	}
	return all
}

// value describes the values that the key accepts.
func (k key) value() string {
	typ := k.typ
	for typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	zero := reflect.New(typ)
	switch {
	case typ == reflect.TypeFor[member.Secret]():
		return "secret"
	case typ == reflect.TypeFor[member.Program]():
		return "program"
	case typ == reflect.TypeFor[ha.Duration]():
		return "time"
	case typ == reflect.TypeFor[ha.Bytes]():
		return "size"
	case typ.Kind() == reflect.Uint8:
		var words []string
		for v := zero.Elem(); ; v.SetUint(v.Uint() + 1) {
			word, err := v.Interface().(encoding.TextMarshaler).MarshalText()
			if err != nil || strings.HasPrefix(string(word), "engine ") {
				return strings.Join(words, ", ")
			}
			words = append(words, string(word))
		}
	}
	switch typ.Kind() {
	case reflect.Bool:
		return "true, false"
	case reflect.Int:
		return "number"
	case reflect.Slice:
		return "list"
	case reflect.Map:
		return "a mapping"
	case reflect.Struct:
		return ""
	}
	return "text"
}

// The pages on the member file and on running a member.
const (
	filePage = "../../docs/reference/member-file.md"
	runPage  = "../../docs/deploy/run-a-member.md"
)

// TestManualMatchesTheMemberFile verifies that the table of keys in the manual matches the code.
func TestManualMatchesTheMemberFile(t *testing.T) {
	comments := map[string]string{}
	for _, pattern := range []string{
		"config.go", "disk.go", "fence_config.go", "restore_setup.go", "backup_verify.go", "backup_repository.go", "tls.go",
		"../record_member.go", "../mode_follow_source.go",
	} {
		readComments(t, pattern, comments)
	}
	theDefault := regexp.MustCompile(`(?:^| )(?:Default:? ([^;]*?)|(Required))\.(?: |$)`)
	// These sections need no row, because the rows of their keys say everything.
	plainSections := []string{"replication", "server", "server.savedWal", "tags", "setup.roles[]", "setup.databases[]", "hooks", "http", "log", "disk"}
	var table strings.Builder
	table.WriteString("| key | value | default | meaning |\n|---|---|---|---|\n")
	for _, k := range keysOf(reflect.TypeFor[member.Config](), "") {
		if strings.HasPrefix(k.name, "partner.store.") || strings.HasPrefix(k.name, "setup.restore.repository.s3.") { // their section's row refers to another
			continue
		}
		said := comments[k.comment]
		if said == "" {
			t.Errorf("%s has no comment", k.comment)
		}
		if slices.Contains(plainSections, k.name) {
			continue
		}
		standard := ""
		if m := theDefault.FindStringSubmatch(said); m != nil {
			standard = strings.Replace(m[1]+m[2], "Required", "required", 1)
			said = strings.TrimSpace(strings.Replace(said, m[0], " ", 1))
		}
		fmt.Fprintf(&table, "| `%s` | %s | %s | %s |\n", k.name, k.value(), standard, said)
	}
	block(t, filePage, "keys", table.String())
}

// TestExamplesOnPage verifies that every YAML example parses. An example may omit required keys.
func TestExamplesOnPage(t *testing.T) {
	var text []byte
	for _, page := range []string{filePage, runPage, "../../docs/deploy/security.md"} {
		content, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		text = append(text, content...)
	}
	examples := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(text), -1)
	if len(examples) < 3 {
		t.Errorf("%d examples; want at least 3", len(examples))
	}
	for _, example := range examples {
		_, err := member.Parse("page", []byte(example[1]))
		for line := range strings.Lines(fmt.Sprint(err)) {
			if err != nil && !strings.HasSuffix(strings.TrimSpace(line), ": missing") {
				t.Errorf("Parse reports %q, want only missing keys in the example\n%s", line, example[1])
			}
		}
	}
}

// block compares a section of the page with its expected content.
func block(t *testing.T, page, name, want string) {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := "<!-- "+name+":begin -->\n", "<!-- "+name+":end -->"
	head, rest, ok := strings.Cut(string(text), begin)
	is, tail, ok2 := strings.Cut(rest, end)
	switch {
	case !ok || !ok2:
		t.Errorf("%s has no block %s", page, name)
	case is == want:
	case *update:
		if err := os.WriteFile(page, []byte(head+begin+want+end+tail), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s: the block %s differs; go test ./ha/member -run TestManualMatchesTheMemberFile -update rewrites it", page, name)
	}
}

// readComments collects the comments of the struct fields in a file, formatted for a table.
func readComments(t *testing.T, path string, all map[string]string) {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), filepath.FromSlash(path), nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	link := regexp.MustCompile(`\[([A-Z]\w*)\](?:\.(\w+))?`)
	ast.Inspect(f, func(n ast.Node) bool {
		spec, ok := n.(*ast.TypeSpec)
		if !ok {
			return true
		}
		if body, ok := spec.Type.(*ast.StructType); ok {
			for _, field := range body.Fields.List {
				text, _, _ := strings.Cut(field.Doc.Text()+field.Comment.Text(), "\n\n")
				text = link.ReplaceAllString(strings.Join(strings.Fields(text), " "), "`$1$2`")
				for _, name := range field.Names {
					said := strings.TrimPrefix(text, name.Name+" ")
					for _, verb := range []string{"is ", "are ", "has "} {
						said = strings.TrimPrefix(said, verb)
					}
					if said != "" {
						all[spec.Name.Name+"."+name.Name] = strings.ToUpper(said[:1]) + said[1:]
					}
				}
			}
		}
		return true
	})
}

// TestExampleFileHasEveryKey verifies that the example contains every key that applies to PostgreSQL.
func TestExampleFileHasEveryKey(t *testing.T) {
	c, err := member.Load("testdata/complete.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if w := c.Warnings(); len(w) > 0 {
		t.Errorf("Warnings() of the complete example = %v, want none", w)
	}
	text, err := os.ReadFile("testdata/complete.yaml")
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := []string{
		"replication.peers", "replication.otherCluster", "server.release", "standbyOf", "setup.restore", "backupRepository", "storage",
		"tags.cascade", "tags.promotable", "tags.parent", "setup.databases[].compatibility",
	}
	for _, k := range keysOf(reflect.TypeFor[member.Config](), "") {
		name := k.name[strings.LastIndex(k.name, ".")+1:]
		isElsewhere := slices.ContainsFunc(elsewhere, func(e string) bool { return strings.HasPrefix(k.name, e) })
		if !isElsewhere && !strings.Contains(string(text), strings.TrimSuffix(name, "[]")+":") {
			t.Errorf("the example has no %s", k.name)
		}
	}
}
