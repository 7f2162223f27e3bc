// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// xmlVariation changes one line of a valid file.
func (g generator) xmlVariation() string {
	kind := g.pick(xmlKinds()...)
	lines := clusterXML(kind)
	at := g.IntN(len(lines))
	if g.oneIn(2) { // the cluster and the primary have most of the rules
		at = g.IntN(len(lines) * 2 / 3)
	}
	line := g.slip(lines[at])
	if m := regexp.MustCompile(`name="(.*)" value="(.*)"`).FindStringSubmatch(lines[at]); m != nil && !g.oneIn(10) {
		line = g.xmlParam(m[1], strings.ReplaceAll(m[2], "&quot;", `"`))
	}
	return fmt.Sprint(kind, " ", at, " ", line)
}

func (g generator) xmlParam(name, value string) string {
	items := strings.Split(value, ",")
	switch g.IntN(10) {
	case 0:
		return "<!-- " + name + " -->"
	case 1:
		return xmlLine(g.slip(name) + "=" + value)
	case 2:
		return xmlLine(name+"="+value) + xmlLine(g.pick(name+"="+g.slip(value), "sshPort=22", "enable_dcf=on", "enable_dss=on", "enable_uwal=ON",
			"cascadeRole=on", "dataNum=1", "cmsNum=1", "cmDir=/cm", "corePath=/core", "dataHaIp1=10.0.0.1", "syncNode_db1=ANY 1(db2)", "clusterType=single-inst"))
	case 3:
		g.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
		value = strings.Join(items, g.pick(",", ", ", ";"))
	case 4:
		value = strings.Join(slices.Concat(items, items)[:g.IntN(2*len(items))+1], ",")
	case 5, 6:
		value = g.pick("", "0", "1", "2", "3", "-1", "11", "1023", "1024", "65520", "65535", "on", "ON", "true", "db2", "10.0.0.2", "10.0.0.256", "fd00::1",
			"data", "/my dir", "$HOME/dn", "[{", " "+value, value+" ", value+",", value+"/")
	default:
		value = g.slip(value)
	}
	return xmlLine(name + "=" + value)
}

// askOM returns a y or n for each variation: whether the reader of the OM in a directory accepts it.
func askOM(t *testing.T, home string, variations []string) string {
	const script = `
import sys
from gspylib.common.DbClusterInfo import dbClusterInfo
for path in sys.argv[1:]:
    try:
        dbClusterInfo().initFromXml(path)
        print("y", end="")
    except Exception:
        print("n", end="")
`
	dir, args := t.TempDir(), []string{"-B", "-c", script}
	for i, v := range variations {
		path := filepath.Join(dir, fmt.Sprint(i, ".xml"))
		testkit.Must(t, os.WriteFile(path, []byte(variedXML(v)), 0o600))
		args = append(args, path)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(cmp.Or(os.Getenv("GAUSSKIT_OM_PYTHON"), "/usr/bin"), "python3"), args...)
	cmd.Dir, cmd.Stderr = filepath.Join(home, "script"), os.Stderr
	out, err := cmd.Output()
	if err != nil || len(out) != len(variations) {
		t.Fatalf("OM in %s printed %q (error %v), want %d verdicts", home, out, err, len(variations))
	}
	return string(out)
}

// TestOMGivesRecordedVerdicts asks OM's reader about each recorded variation. With -update, it generates the
// variations, and records the verdicts.
func TestOMGivesRecordedVerdicts(t *testing.T) {
	homes := filepath.SplitList(os.Getenv("GAUSSKIT_OM_HOMES"))
	if len(homes) != len(omReleases()) {
		t.Skipf("needs GAUSSKIT_OM_HOMES with OM %v", omReleases())
	}
	var variations, want []string
	if *update {
		variations = distinct(800, newGenerator().xmlVariation)
	} else {
		variations, want = recordedXML(t)
	}
	got := make([]string, len(variations))
	for _, home := range homes {
		for i, verdict := range askOM(t, home, variations) {
			got[i] += string(verdict)
		}
	}
	var rows strings.Builder
	for i, v := range variations {
		fmt.Fprintf(&rows, "%s\t%s\n", got[i], v)
		if !*update && got[i] != want[i] {
			t.Errorf("%s: the verdicts are %s, want %s", v, got[i], want[i])
		}
	}
	if *update {
		testkit.Must(t, os.WriteFile(xmlVariations, []byte(rows.String()), 0o644))
	}
}
