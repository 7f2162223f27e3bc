// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/respool"
)

func data(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// recipeA returns the setup from the installation guide of January 2023: one cluster of two
// instances on one host, without CM. The files are those that the guide shows. The gs_initdb
// options, the paths and the commands come from its text, including two misspelled program names.
func recipeA(t *testing.T) respool.Site {
	t.Helper()
	options := strings.Split(strings.TrimSpace(data(t, "recipe-a/initdb_options.txt")), "\n")
	site := respool.Site{Name: "recipe A", Test: isTrue(), Commands: []string{
		"dsscmd cv -g data -v /home/test/dss/dev/dss-dba",
		"dssserver -D /home/test/dss/dss0",
		"dssserver -D /home/test/dss/dss1",
		"gs_ctl start -D /home/test/node1",
		"gs_clt start -D /home/test/node2",
	}}
	for i := range 2 {
		home, dir := fmt.Sprintf("/home/test/dss/dss%d", i), fmt.Sprintf("/home/test/node%d", i+1)
		// The guide puts the pg_hba.conf rule in postgresql.conf, and gives the second instance a
		// different port.
		postgres := data(t, "recipe-a/resource_pool_postgresql.conf") + "\nhost all all 0.0.0.0/0 sha256\n"
		postgres = strings.Replace(postgres, "12210", fmt.Sprintf("1%d210", 2+i), 1)
		program := []string{"gs_inidb", "gs_initdb"}[i]
		site.Nodes = append(site.Nodes, respool.Node{
			Name: fmt.Sprintf("node%d", i+1), Host: "localhost", DSSHome: home, DataDir: dir,
			Inst:     respool.File{Path: home + "/cfg/dss_inst.ini", Text: data(t, fmt.Sprintf("recipe-a/dss_inst_node%d.ini", i))},
			VGs:      respool.File{Path: home + "/cfg/dss_vg_conf.ini", Text: data(t, "recipe-a/dss_vg_conf.ini")},
			Postgres: respool.File{Path: dir + "/postgresql.conf", Text: postgres},
			Init:     program + " -D " + dir + " -U tester -w Pasword " + options[i],
		})
	}
	return site
}

// recipeB returns the setup from the installation guide of April 2023: two clusters with a
// simulated CM on one host. The settings are those that the guide shows. The DSS files and the
// gs_initdb options come from the scripts that the guide runs, to the extent that their contents
// are known.
func recipeB(t *testing.T) []respool.Site {
	t.Helper()
	cluster := func(name, part, home, env string, port, dmsPort, dssPort, key int) respool.Site {
		site := respool.Site{Name: name, Test: isTrue()}
		for i := range 2 {
			dss := fmt.Sprintf("%s/dss_home%d", home, i)
			dir := fmt.Sprintf("%s/dn%d", home, i)
			postgres := data(t, fmt.Sprintf("recipe-b/dual_%s_node%d.conf", part, i))
			if part == "primary" && i == 0 {
				postgres += "xlog_file_size = 68719476736\n"
			}
			site.Nodes = append(site.Nodes, respool.Node{
				Name: fmt.Sprintf("dn%d", i), Host: "localhost", DSSHome: dss, DataDir: dir,
				Inst: respool.File{Path: dss + "/cfg/dss_inst.ini", Text: fmt.Sprintf(
					"INST_ID=%d\nDSS_NODES_LIST=0:127.0.0.1:%d,1:127.0.0.1:%d\nLSNR_PATH=%s\n_DISK_LOCK_FILE_PATH=%s\n_SHM_KEY=%d\nDSS_CM_SO_NAME=simulation\n",
					i, dssPort, dssPort+1, dss, home, key)},
				VGs:        respool.File{Path: dss + "/cfg/dss_vg_conf.ini", Text: fmt.Sprintf("data:%s/dss-data\nlog:%s/dss-log\n", home, home)},
				Postgres:   respool.File{Path: dir + "/postgresql.conf", Text: postgres},
				HBA:        respool.File{Path: dir + "/pg_hba.conf", Text: "local all all trust\nhost all all 127.0.0.1/32 trust\n" + data(t, "recipe-b/dual_pg_hba.conf")},
				Simulation: respool.File{Path: env, Text: data(t, "recipe-b/cm_config.ini")},
				Env:        map[string]string{"CM_CONFIG_PATH": env, "DSS_HOME": dss},
				RunMode:    respool.RunModeNone,
				Init: fmt.Sprintf("gs_initdb -D %s --nodename=dn%d -U omm --pwfile=/home/omm/pw --vgname=\"+data,+log\" --enable-dss --dms_url=0:127.0.0.1:%d,1:127.0.0.1:%d -I %d --socketpath='UDS:%s/.dss_unix_d_socket'",
					dir, i, dmsPort, dmsPort+100, i, dss),
			})
		}
		return site
	}
	primary := cluster("primary cluster", "primary", "/home/omm/ss_hatest", "/home/omm/cm_config.ini", 6600, 6611, 30000, 1)
	primary.Commands = []string{
		"gs_ctl start -D /home/omm/ss_hatest/dn0 -M primary",
		"gs_ctl start -D /home/omm/ss_hatest/dn0",
		"pg_controldata -I 0 --enable-dss --socketpath=UDS:/home/omm/ss_hatest/dss_home0/.dss_unix_d_socket +data",
	}
	standby := cluster("standby cluster", "standby", "/home/omm/ss_hatest1", "/home/omm/cm_config_standby.ini", 9600, 9611, 31000, 2)
	standby.Commands = []string{
		"gs_ctl build -D /home/omm/ss_hatest1/dn0 -b cross_cluster_full -g 0 --vgname=+data --enable-dss --socketpath='UDS:/home/omm/ss_hatest1/dss_home0/.dss_unix_d_socket' -q",
		"gs_ctl start -D /home/omm/ss_hatest1/dn0 -M standby",
		"gs_ctl start -D /home/omm/ss_hatest1/dn1",
	}
	return []respool.Site{primary, standby}
}

// print returns the report, the corrected files and the remaining findings.
func print(in respool.Input) string {
	var b strings.Builder
	r := respool.Lint(in)
	b.WriteString("# found\n" + lines(r.Findings) + "\n# not judged\n")
	for _, u := range r.Unjudged {
		fmt.Fprintf(&b, "rule %d: %s\n", u.Rule, u.Needs)
	}
	out, _ := respool.Mend(in)
	b.WriteString("\n# left after mending\n" + lines(respool.Lint(out).Findings))
	for _, s := range out.Sites {
		for _, n := range s.Nodes {
			for _, f := range []respool.File{n.Inst, n.VGs, n.Postgres, n.HBA, n.Simulation} {
				if f.Given() {
					fmt.Fprintf(&b, "\n-- %s: %s: %s\n%s", s.Name, n.Name, f.Path, f.Text)
					if !strings.HasSuffix(f.Text, "\n") {
						b.WriteString("\n")
					}
				}
			}
			fmt.Fprintf(&b, "\n-- %s: %s: start\ninit: %s\n-z: %s\n", s.Name, n.Name, n.Init, n.RunMode)
		}
		fmt.Fprintf(&b, "\n-- %s: commands\n%s\n", s.Name, strings.Join(s.Commands, "\n"))
	}
	return b.String()
}

// TestRecipeA verifies that every known fault of the guide is found, and checks the corrected
// files.
func TestRecipeA(t *testing.T) {
	in := respool.Input{Release: release.V700RC2, Sites: []respool.Site{recipeA(t)}}
	mustFind(t, in, []string{
		"dss0/cfg/dss_inst.ini:3: DSS_NODES_LIST", "spaces are not allowed", // a space in the list
		"dss1/cfg/dss_inst.ini:4: DISK_LOCK_FILE_PATH: has a different name", // the parameter name lacks an underscore
		"ss_enable_reform: ", "reform is always on", // removed parameter
		"ss_enable_log_level: ",                                      // removed parameter
		"is a line of pg_hba.conf: the server does not start",        // a line in the wrong file
		"node1: gs_initdb: \"gs_inidb\" is not an openGauss program", // misspelled
		"commands:5: gs_clt: is not an openGauss program",            // misspelled
		"the password has fewer than 8 characters",                   // -w Pasword
	})
	golden(t, "recipe-a.golden", print(in))
	// The guide configures no CM library, so a master can be elected only with test builds.
	in, _ = respool.Mend(in)
	in.Sites[0].Test = isFalse()
	mustFind(t, in, []string{"several instances need DSS_CM_SO_NAME"})
}

// TestRecipeWithoutInit covers input that has the files but not the command that created the
// database. The report must say what is missing and still include the findings for the other files.
func TestRecipeWithoutInit(t *testing.T) {
	site := recipeA(t)
	for i := range site.Nodes {
		site.Nodes[i].Init = ""
	}
	in := respool.Input{Release: release.V700RC2, Sites: []respool.Site{site}}
	mustFind(t, in, []string{"node2: /home/test/node2/postgresql.conf: ss_instance_id: is not set, which means 0, but INST_ID is 1; set it to 1"})
	out, _ := respool.Mend(in)
	for i, want := range []string{"ss_instance_id = 0", "ss_instance_id = 1"} {
		for _, line := range []string{want, "ss_enable_dms = on", "ss_dss_conn_path = 'UDS:" + site.Nodes[i].DSSHome + "/.dss_unix_d_socket'"} {
			if text := out.Sites[0].Nodes[i].Postgres.Text; !strings.Contains(text, line) {
				t.Errorf("no %q in\n%s", line, text)
			}
		}
	}
	if text := lines(respool.Lint(out).Findings); strings.Contains(text, "is not set") {
		t.Errorf("left: %s; want no parameter that is not set", text)
	}
}

func TestRecipeB(t *testing.T) {
	in := respool.Input{Release: release.V700RC2, Sites: recipeB(t)}
	mustFind(t, in, []string{
		"cluster_run_mode: ", "gaussdb -z cluster_standby", // unknown in this release
		"ss_disaster_mode: is single, but cross_cluster_replconninfo is set",                             // this release requires ss_disaster_mode
		"commands:1: gs_ctl: gs_ctl does not support -g",                                                 // removed option
		"commands:1: gs_ctl: is refused: the disaster mode of dn0 is single",                             // the missing disaster mode also breaks the build command
		"commands:2: gs_ctl: starts /home/omm/ss_hatest/dn0 a second time and never starts /home/omm/ss", // a mistake in the guide
		"commands:3: pg_controldata: has no option -I",                                                   // removed option
		"commands:1: gs_ctl: starts dn0 without -z",                                                      // -z replaces -M
		"commands:3: gs_ctl: starts dn1 without -z",                                                      // in the standby cluster
	})
	golden(t, "recipe-b.golden", print(in))
	// In dorado mode, the shared file must not be configured.
	for s := range in.Sites {
		gucAt(s, "ss_disaster_mode", "dorado")(t, &in)
	}
	mustFind(t, in, []string{"xlog_file_path: is set, but dorado mode"})
	// The settings are valid for the release that the guide was written for, once every member has the size.
	old := respool.Input{Release: release.V500, Sites: recipeB(t)}
	mustFind(t, old, []string{"xlog_file_size: is 549755813888, but 68719476736"})
	for s := range old.Sites {
		gucAt(s, "xlog_file_size", "68719476736")(t, &old)
	}
	locksOutUsers := func(f respool.Finding) bool { return strings.Contains(f.String(), "only administrators can log in") }
	for _, rule := range []respool.Rule{21, 22, 23} {
		if found := slices.DeleteFunc(respool.Lint(old).Of(rule), locksOutUsers); len(found) > 0 {
			t.Errorf("Lint for 5.0.0 reports %s, want nothing for rule %d", lines(found), rule)
		}
	}
	if found := respool.Lint(old).Of(8); slices.ContainsFunc(found, func(f respool.Finding) bool { return f.Key == "cluster_run_mode" }) {
		t.Errorf("Lint for 5.0.0 reports %s, want nothing about cluster_run_mode", lines(found))
	}
}

func mustFind(t *testing.T, in respool.Input, wanted []string) {
	t.Helper()
	text := lines(respool.Lint(in).Findings)
	for _, w := range wanted {
		if !strings.Contains(text, w) {
			t.Errorf("not found: %q in\n%s", w, text)
		}
	}
}

// TestMendPreservesOtherLines verifies that correct lines are preserved byte for byte and that Mend
// is idempotent.
func TestMendPreservesOtherLines(t *testing.T) {
	clean := input(pool("/srv/x"))
	out, repaired := respool.Mend(clean)
	if len(repaired) > 0 || print(out) != print(clean) {
		t.Errorf("Mend of a clean cluster fixed %s, want no change", lines(repaired))
	}
	for _, sites := range [][]respool.Site{{recipeA(t)}, recipeB(t)} {
		in := respool.Input{Release: release.V700RC2, Sites: sites}
		before := print(in)
		once, repaired := respool.Mend(in)
		twice, again := respool.Mend(once)
		if print(in) != before {
			t.Error("the argument was changed")
		}
		if len(repaired) == 0 || len(again) > 0 || print(once) != print(twice) {
			t.Errorf("Mend fixed %d findings and a second Mend %s; want some, then none", len(repaired), lines(again))
		}
		for _, f := range respool.Lint(once).Errors() {
			if !strings.Contains(f.Reason, "the password has fewer than 8 characters") { // only the operator can choose a new password
				t.Errorf("left: %s; want the text \"the password has fewer than 8 characters\"", f)
			}
		}
	}
}
