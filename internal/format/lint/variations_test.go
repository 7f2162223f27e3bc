// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/format/lint"
)

// variation is a generated input with the verdict of the real programs of openGauss 6.0.2.
type variation struct {
	works bool
	text  string
}

// corpus is a file of variations in testdata/variations.
type corpus struct {
	name  string
	files func(text string) files
	// failure is the part of a finding's effect that predicts the failure that the verdict is about. Other
	// errors describe faults that the verdict cannot show. If failure is empty, every error counts.
	failure string
}

func corpora() []corpus {
	return []corpus{
		{"settings", settingsFile, ""},
		{"combinations", func(text string) files { return trial{text: text}.files() }, ""},
		{"rules", func(text string) files { return trial{kind: "rule", text: text}.files() }, "does not start"},
		{"channels", settingsFile, "does not start"},
		{"dcf_config", groupFile, "does not start"},
		{"dss_inst", func(text string) files { return homeFiles("/srv/dss", text) }, "does not start"},
		{"pairs", pairFiles, ""},
		{"groups", groupFiles, ""},
	}
}

func settingsFile(text string) files { return files{"db/postgresql.conf": text + "\n"} }

func groupFile(list string) files {
	return settingsFile("enable_dcf = on\ndcf_node_id = 1\ndcf_data_path = '/dcf/data'\ndcf_config = '" + strings.ReplaceAll(list, "'", "''") + "'")
}

// groupFiles returns the files of a DCF group. The text is the number of members, a space and their dcf_config.
func groupFiles(text string) files {
	members, list := splitGroup(text)
	all := files{}
	for id := 1; id <= members; id++ {
		settings := strings.Replace(groupFile(list)["db/postgresql.conf"], "dcf_node_id = 1", fmt.Sprint("dcf_node_id = ", id), 1)
		all[fmt.Sprintf("m%d/postgresql.conf", id)] = settings
	}
	return all
}

func splitGroup(text string) (members int, list string) { return int(text[0] - '0'), text[2:] }

const (
	ownChannel  = "localhost=10.0.0.1 localport=5433 localheartbeatport=5437 remotehost=10.0.0.2 remoteport=5433 remoteheartbeatport=5437"
	peerChannel = "localhost=10.0.0.2 localport=5433 localheartbeatport=5437 remotehost=10.0.0.1 remoteport=5433 remoteheartbeatport=5437"
)

func channelLine(channel string) string { return "replconninfo1 = '" + channel + "'" }

// pairFiles returns the files of two members that replicate, with one line of m1 replaced. A line without
// " = " replaces the rule for m2, and #name removes a setting.
func pairFiles(line string) files {
	all := files{}
	for i, channel := range []string{ownChannel, peerChannel} {
		name, rule := fmt.Sprint("m", i+1), fmt.Sprintf("host all omm 10.0.0.%d/32 trust", 2-i)
		settings := []string{
			"port = 5432", fmt.Sprintf("listen_addresses = '10.0.0.%d'", i+1), "application_name = '" + name + "'", "wal_level = hot_standby", "hot_standby = on",
			"max_wal_senders = 4", "max_connections = 30", "sync_config_strategy = none_node", channelLine(channel),
		}
		key, _, isSetting := strings.Cut(line, " = ")
		switch {
		case name != "m1":
		case isSetting || strings.HasPrefix(line, "#"):
			settings = append(slices.DeleteFunc(settings, func(s string) bool { return strings.HasPrefix(s, strings.TrimPrefix(key, "#")+" ") }), line)
		default:
			rule = line
		}
		all[name+"/PG_VERSION"] = "9.2\n"
		all[name+"/pg_hba.conf"] = "local all omm trust\n" + rule + "\n"
		all[name+"/postgresql.conf"] = strings.Join(settings, "\n") + "\n"
	}
	return all
}

func homeFiles(dir, lines string) files {
	return files{
		"dss/cfg/dss_inst.ini":    "LSNR_PATH=" + dir + "\n_DISK_LOCK_FILE_PATH=" + dir + "\n" + lines + "\n",
		"dss/cfg/dss_vg_conf.ini": "data:" + dir + "/volume\n",
	}
}

func (c corpus) path() string { return "testdata/variations/" + c.name + ".tsv" }

func (c corpus) read(t *testing.T) (all []variation) {
	t.Helper()
	rows, err := os.ReadFile(c.path())
	if err != nil {
		t.Fatal(err)
	}
	for row := range strings.Lines(string(rows)) {
		verdict, quoted, _ := strings.Cut(strings.TrimSuffix(row, "\n"), "\t")
		text, err := strconv.Unquote(`"` + quoted + `"`)
		if err != nil {
			t.Fatalf("%s: cannot read the row %q: %v", c.path(), row, err)
		}
		all = append(all, variation{verdict == "yes", text})
	}
	return all
}

// TestLintAgreesWithRecordedVariations requires no false error, and 95% of the failures of each kind of
// input. With -v it prints the counts, and the failures that lint misses.
func TestLintAgreesWithRecordedVariations(t *testing.T) {
	for _, c := range corpora() {
		t.Run(c.name, func(t *testing.T) {
			all := c.read(t)
			t.Chdir(t.TempDir())
			failures, found := 0, 0
			for _, v := range all {
				findings := c.files(v.text).checkFor(t, "6.0.2")
				// A failure that depends on how the server was built is only a warning.
				warned := slices.ContainsFunc(findings, func(f lint.Finding) bool { return strings.Contains(f.Effect, "does not start") })
				errs := slices.DeleteFunc(findings, func(f lint.Finding) bool { return f.Warning })
				predicted := slices.ContainsFunc(errs, func(f lint.Finding) bool { return strings.Contains(f.Effect, c.failure) })
				switch {
				case v.works && predicted:
					t.Errorf("%q works, but lint reports %q", v.text, errs)
				case v.works:
				case len(errs) > 0 || warned:
					failures++
					found++
				default:
					failures++
					t.Logf("missed: %q", v.text)
				}
			}
			t.Logf("%d variations, %d failures, %d found", len(all), failures, found)
			if failures == 0 || failures == len(all) || found*100 < failures*95 {
				t.Errorf("lint finds %d of %d failures among %d variations, want 95%%, and both verdicts", found, failures, len(all))
			}
		})
	}
}
