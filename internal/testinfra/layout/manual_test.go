// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"bytes"
	"maps"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// The limits that keep the manual easy to survey.
const (
	maxPageWords = 2200 // except in references
	maxCellWords = 40
)

// manual holds the Markdown files in docs, by their path in the repository.
type manual struct {
	pages   map[string][]byte
	sources map[string][]byte // all other files of the repository
}

func loadManual(t *testing.T) manual {
	t.Helper()
	files, texts, err := Load("../../..")
	if err != nil {
		t.Fatal(err)
	}
	m := manual{map[string][]byte{}, map[string][]byte{}}
	for _, f := range files {
		m.sources[f.Path] = f.Src
	}
	for _, text := range texts {
		if strings.HasPrefix(text.Path, "docs/") && path.Ext(text.Path) == ".md" {
			m.pages[text.Path] = text.Src
		} else {
			m.sources[text.Path] = text.Src
		}
	}
	return m
}

// has reports whether the manual has a page and, unless the anchor is empty, that heading on it.
func (m manual) has(name, anchor string) bool {
	src := m.pages[name]
	return src != nil && (anchor == "" || headingsOf(src)[anchor])
}

// linked returns the paths of the files that a Markdown file links to.
func linked(name string, src []byte) map[string]bool {
	out := map[string]bool{}
	for _, m := range link.FindAllSubmatch(src, -1) {
		out[path.Join(path.Dir(name), string(m[1]))] = true
	}
	return out
}

func TestManualStaysSmallAndIndexed(t *testing.T) {
	const index, proofs = "docs/README.md", "docs/internals/proofs.md"
	m := loadManual(t)
	listed := linked(index, m.pages[index])
	maps.Copy(listed, linked(proofs, m.pages[proofs])) // the proofs have an index of their own
	for name, src := range m.pages {
		isReference := path.Dir(name) == "docs/reference" || name == "docs/troubleshoot/alarms.md"
		if words := len(bytes.Fields(src)); words > maxPageWords && !isReference {
			t.Errorf("%s has %d words, want at most %d: give each task or topic its own page", name, words, maxPageWords)
		}
		if name != index && !listed[name] {
			t.Errorf("%s does not link to %s, want every page in the index", index, name)
		}
	}
}

func TestManualTablesHoldShortFacts(t *testing.T) {
	row := regexp.MustCompile(`(?m)^ *\|.*`)
	for name, src := range loadManual(t).pages {
		for _, line := range row.FindAllString(string(src), -1) {
			for cell := range strings.SplitSeq(line, "|") {
				if words := len(strings.Fields(cell)); words > maxCellWords {
					t.Errorf("%s has a cell of %d words, want at most %d: move it out of the table:%s", name, words, maxCellWords, cell)
				}
			}
		}
	}
}

// TestLinksOfReleasesWork checks that each link that a release prints leads to its heading or is in
// the table of moved pages, and that the table has no other links. [References] checks its targets.
func TestLinksOfReleasesWork(t *testing.T) {
	const table = "docs/reference/moved-pages.md"
	list, err := os.ReadFile("testdata/printed-links.txt")
	if err != nil {
		t.Fatal(err)
	}
	m := loadManual(t)
	moved := map[string]bool{}
	for _, found := range regexp.MustCompile("`([^`]+)`").FindAllSubmatch(m.pages[table], -1) {
		moved[string(found[1])] = true
	}
	for line := range strings.Lines(string(list)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		printed := strings.TrimSpace(line)
		name, anchor, _ := strings.Cut("docs/"+printed, "#")
		if !m.has(name, anchor) && !moved[printed] {
			t.Errorf("docs/%s does not exist, want it in %s, because a release links to it", printed, table)
		}
		delete(moved, printed)
	}
	for old := range moved {
		t.Errorf("%s lists %s, want only links that a release prints", table, old)
	}
}

// TestLinksLeadToCurrentPages checks that the references in this version's messages, unit files and
// sample files name existing pages and headings. The links in the advice for alarms are generated
// into the page on alarms, where [References] checks them.
func TestLinksLeadToCurrentPages(t *testing.T) {
	m := loadManual(t)
	invented := regexp.MustCompile(`^internal/testinfra/layout/.*_test\.go$`) // these tests name pages that do not exist
	for _, group := range []map[string][]byte{m.sources, m.pages} {
		for name, src := range group {
			if invented.MatchString(name) {
				continue
			}
			for _, found := range page.FindAllSubmatch(src, -1) {
				if !m.has(string(found[1]), string(found[2])) {
					t.Errorf("%s refers to %s, want a current page and heading (see docs/README.md)", name, found[0])
				}
			}
		}
	}
}
