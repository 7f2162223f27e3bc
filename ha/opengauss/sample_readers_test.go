// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss"
)

// readers maps each sample directory to its parser. The parsed result is compared with the sample,
// byte for byte if the sample is unmodified program output.
var readers = map[string]func(t *testing.T, name, text string){
	"query":    func(t *testing.T, _, text string) { checkQuery(t, text, true) },
	"result":   readRun,
	"guc":      readRun,
	"article":  readArticle,
	"control":  readControl,
	"state":    readState,
	"view":     func(t *testing.T, _, text string) { readRows(t, text) },
	"sender":   readSenderNames,
	"position": readPositions,
	"pid":      readPID,
	"cm":       readClusterStatus,
	"redo":     readKept,
}

// notSamples lists the files that other tests cover.
var notSamples = []string{"README.md", "index.tsv", "outcomes.golden", "polls.txt", "control.img.gz"}

// TestEverySampleHasItsReader walks the sample directory. It fails if a sample has no reader, or
// contains information that its reader drops.
func TestEverySampleHasItsReader(t *testing.T) {
	seen := map[string]int{}
	err := fs.WalkDir(os.DirFS("testdata"), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name == "fuzz":
			return fs.SkipDir
		case d.IsDir() || slices.Contains(notSamples, name):
			return nil
		}
		dir := path.Dir(name)
		seen[dir]++
		reader, ok := readers[dir]
		if !ok {
			t.Errorf("%s: nothing reads it", name)
			return nil
		}
		t.Run(filepath.ToSlash(name), func(t *testing.T) { reader(t, name, read(t, name)) })
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if want := slices.Sorted(maps.Keys(readers)); !slices.Equal(slices.Sorted(maps.Keys(seen)), want) {
		t.Errorf("samples in %v, readers for %v", slices.Sorted(maps.Keys(seen)), want)
	}
	t.Log(seen)
}

// readRun looks up how the run ended. TestOutcomesOfSamples checks the parsed result.
func readRun(t *testing.T, name, _ string) {
	if !strings.Contains(read(t, "index.tsv"), name+"\t") {
		t.Errorf("%s does not stand in index.tsv", name)
	}
	if !strings.Contains(read(t, "outcomes.golden"), name+" exit") && !strings.HasPrefix(name, "control/") {
		t.Errorf("%s does not stand in outcomes.golden", name)
	}
}

func readArticle(t *testing.T, name, text string) {
	if strings.Contains(name, "gs_ctl_query") {
		q, err := opengauss.ParseQuery(strings.TrimRight(text, "\n") + "\n\n")
		if err != nil || !q.IsLive() || folded(q.String()) != folded(text) && len(q.Log) == 0 {
			t.Errorf("ParseQuery = %+v, %v; want a live result that prints the same text", q, err)
		}
		return
	}
	if _, err := opengauss.ParseClusterStatus(text); err != nil {
		t.Error(err)
	}
}

func readControl(t *testing.T, _, text string) {
	d, err := opengauss.ParseControlData(text)
	if err != nil || d.String() != text {
		t.Errorf("ParseControlData = %+v, %v; want a result that prints the same text", d, err)
	}
}

func readState(t *testing.T, name, _ string) {
	b := readHex(t, name)
	s, err := opengauss.ParseStateFile(b)
	if err != nil {
		t.Fatal(err)
	}
	if back, err := s.MarshalBinary(); err != nil || !slices.Equal(back, b) {
		t.Errorf("written back % x, %v", back, err)
	}
}

func readRows(t *testing.T, text string) {
	for _, row := range readCSV(t, text) {
		if len(row) == 0 {
			t.Error("a row without columns")
		}
	}
}

func readSenderNames(t *testing.T, _, text string) {
	for _, row := range readCSV(t, text) {
		application := row.Field("application_name")
		if name := opengauss.StandbyName(application); !strings.HasPrefix(name, "dn") || row.Field("state") != string(opengauss.SenderStreaming) {
			t.Errorf("%q: name %q, state %q", application, name, row.Field("state"))
		}
	}
}

func readPositions(t *testing.T, _, text string) {
	for _, row := range readCSV(t, text) {
		term, lsn, _ := strings.Cut(strings.Trim(row.Field("pg_last_xlog_replay_location"), "()"), ",")
		p, err := opengauss.ReadPosition(opengauss.Row{
			{Name: "received", Value: row.Field("pg_last_xlog_receive_location")}, {Name: "term", Value: term}, {Name: "lsn", Value: lsn}})
		if err != nil || p.Term != 1 || p.Applied.String() != lsn || (p.Received == 0) != (row.Field("pg_last_xlog_receive_location") == "") {
			t.Errorf("ReadPosition = %+v, %v; want term 1, applied %s, and a received position only if the row has one", p, err, lsn)
		}
	}
}

func readPID(t *testing.T, _, text string) {
	p, err := opengauss.ParsePIDFile(text)
	if err != nil || p.String() != text {
		t.Errorf("ParsePIDFile = %+v, %v; want a result that prints %q", p, err, text)
	}
}
