// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/format/gsrelease"
	"github.com/gausskit/gausskit/internal/format/lint"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// files maps paths to texts. The first directory of each path is an argument of lint.
type files map[string]string

func streaming() files {
	all := files{}
	for i := 1; i <= 3; i++ {
		text := fmt.Sprintf("# member\nport = 5432\nlisten_addresses = '*'\nwal_level = hot_standby\nshared_buffers = 1GB\nenable_dcf = off\napplication_name = 'm%d'\n", i)
		for slot, peer := range slices.DeleteFunc([]int{1, 2, 3}, func(n int) bool { return n == i }) {
			text += fmt.Sprintf("replconninfo%d = 'localhost=10.0.0.%d localport=5433 localheartbeatport=5437 remotehost=10.0.0.%d remoteport=5433 remoteheartbeatport=5437'\n", slot+1, i, peer)
		}
		all[fmt.Sprintf("m%d/postgresql.conf", i)] = text
		all[fmt.Sprintf("m%d/pg_hba.conf", i)] = "local all all trust\nhost all all 10.0.0.0/24 sha256\n"
	}
	return all
}

// synchronous returns a streaming cluster in which each member waits for one of the others.
func synchronous() files {
	all := streaming()
	for member, others := range map[string]string{"m1": "m2, m3", "m2": "m1, m3", "m3": "m1, m2"} {
		all[member+"/postgresql.conf"] += "synchronous_standby_names = 'ANY 1 (" + others + ")'\n"
	}
	return all
}

func group() files {
	all := files{}
	for i := 1; i <= 3; i++ {
		all[fmt.Sprintf("m%d/postgresql.conf",
			i)] = fmt.Sprintf("enable_dcf = on\ndcf_node_id = %d\ndcf_data_path = '/dcf/data'\ndcf_log_path = '/dcf/log'\ndcf_election_timeout = 3\n", i) +
			`dcf_config = '[{"stream_id":1,"node_id":1,"ip":"10.0.0.1","port":16683,"role":"LEADER"},` +
			`{"stream_id":1,"node_id":2,"ip":"10.0.0.2","port":16683,"role":"FOLLOWER"},{"stream_id":1,"node_id":3,"ip":"10.0.0.3","port":16683,"role":"FOLLOWER"}]'` + "\n"
	}
	return all
}

// pool returns the files of two members on shared storage, for the directories with the given prefixes.
func pool(prefixes ...string) files {
	all := files{}
	for i := range 2 {
		all[fmt.Sprintf("db%d/postgresql.conf", i)] = fmt.Sprintf("port = 5432\nss_enable_dss = on\nss_enable_dms = on\nss_instance_id = %d\n", i) +
			"ss_interconnect_url = '0:10.0.0.1:1613,1:10.0.0.2:1613'\nss_dss_data_vg_name = '+data'\nss_dss_xlog_vg_name = '+log'\n" +
			"ss_dss_conn_path = 'UDS:/srv/dss/.dss_unix_d_socket'\nenable_segment = on\nenable_double_write = off\nss_enable_ssl = off\n"
		all[fmt.Sprintf("dss%d/cfg/dss_inst.ini", i)] = fmt.Sprintf("INST_ID=%d\n", i) +
			"DSS_NODES_LIST=0:10.0.0.1:1611,1:10.0.0.2:1611\nSTORAGE_MODE=SHARE_DISK\nLSNR_PATH=/srv/dss\nDSS_CM_SO_NAME=libclient.so\n"
		all[fmt.Sprintf("dss%d/cfg/dss_vg_conf.ini", i)] = "data:/dev/sdb\nlog:/dev/sdc\n"
	}
	maps.DeleteFunc(all, func(path, _ string) bool {
		return !slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(path, p) })
	})
	return all
}

func (f files) with(path, text string) files {
	f = maps.Clone(f)
	f[path] = text
	return f
}

// check writes the files to the current directory and lints them.
func (f files) check(t *testing.T) []lint.Finding {
	t.Helper()
	return f.checkFor(t, release.Latest().String())
}

func (f files) checkFor(t *testing.T, version string) []lint.Finding {
	t.Helper()
	r, err := gsrelease.Closest(version)
	if err != nil {
		t.Fatal(err)
	}
	dirs := map[string]bool{}
	for path, text := range f {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		dir, _, _ := strings.Cut(path, "/")
		dirs[dir] = true
	}
	l := lint.New(r)
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		if err := l.Path(dir, dir); err != nil {
			t.Fatal(err)
		}
	}
	found, err := l.Finish()
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range found {
		if slices.Contains([]string{x.File, x.Problem, x.Effect, x.Fix}, "") {
			t.Errorf("finding %q lacks its file, problem, effect or fix", x)
		}
	}
	return found
}

// mistakes lists edits of one file in a valid cluster, as pairs of old and new text.
type mistakes struct {
	name  string
	valid files
	path  string
	edits [][2]string
}

func commonMistakes() []mistakes {
	own := streaming()["m2/postgresql.conf"]
	channels := func(text string) string { return text[strings.Index(text, "replconninfo1"):] }
	inst := [][2]string{
		{"INST_ID", "INSTID"}, {"INST_ID=1", "INST_ID=0"}, {"INST_ID=1", "INST_ID=5"}, {"INST_ID=1", "INST_ID 1"}, {"INST_ID=1", "INST_ID=1 # second"},
		{"INST_ID", "\ufeffINST_ID"}, {"NODES_LIST", "NODE_LIST"}, {"1611,", "1611, "}, {"1611,", "1611，"}, {"10.0.0.2", "db2"}, {"2:1611", "2:1612"},
		{"SHARE_DISK", "SHARED_DISK"}, {"=1", `="1"`}, {".so\n", ".so\nINST_ID=1\n"}, {"DSS_CM_SO_NAME=libclient.so", ""},
	}
	shared := [][2]string{
		{"id = 1", "id = 0"}, {"id = 1", "id = 4"}, {"ss_instance_id", "ss_instanceid"}, {"10.0.0.2", "db2"}, {"1613,1", "1613,0"}, {"1613,", "1613;"},
		{"2:1613", "2:1614"}, {"'+data'", "'data'"}, {"'+data'", "+data"}, {"'+data'", "'+date'"}, {"segment = on", "segment = off"},
	}
	return []mistakes{
		{"postgresql", streaming(), "m2/postgresql.conf", [][2]string{
			{"= off", `= "off"`}, {"= off", "= off;"}, {"= off", "= disabled"}, {" = off", ": off"}, {"= off", "="}, {"= off", "= off -- for now"},
			{"'*'", "*"}, {"'*'", "'*"}, {"'*'", "‘*’"}, {"'m2'", "‘m2’"}, {"'m2'", "'m1'"}, {"port = ", "port\u00a0= "},
			{"1GB", "1gb"}, {"1GB", "1G"}, {"1GB", "2GB"}, {"5432", "65536"}, {"5432", "5,432"},
			{"wal_level", "wal_levle"}, {"wal_level", "wal-level"}, {"hot_standby", "hot_stanby"}, {"hot_standby", "replica"}, {"hot_standby", "logical"},
			{"# member", "\ufeff# member"}, {"# member", "[server]"}, {"# member", "port = 5000"}, {"# member", "max_wal_size = 1GB"},
			{"# member", "host all all 10.0.0.0/24 sha256"}, {"# member", "include 'gone.conf'"}, {"# member", "include 'postgresql.conf'"},
		}},
		{"combination", synchronous(), "m2/postgresql.conf", [][2]string{
			{"ANY 1 (m1, m3)", "ANY 1 m1, m3"}, {"ANY 1", "ANY 3"}, {"m1, m3", "n1, m3"}, {"m1, m3", "m_1, m_3"}, {"m1, m3", "first_db, third_db"},
			{"port = 5432", "port = 5437"},
		}},
		{"replconninfo", streaming(), "m2/postgresql.conf", [][2]string{
			{"localport", "localprot"}, {"localport", "LocalPort"}, {"remoteheartbeatport", "remotehearbeatport"}, {"replconninfo1", "replconinfo1"},
			{" localport", ", localport"}, {" localport", "localport"}, {"localport=", "localport "}, {" remotehost", "\n  remotehost"}, {"remoteport", "localport"},
			{" remoteport=5433", ""}, {" remoteheartbeatport=5437", ""}, {"5433", "70000"}, {"5437'", "5437 iscascade=True'"}, {"10.0.0.1", "10.0.0.1/24"},
			{"10.0.0.1", "db1"}, {"10.0.0.1", "10.0.0.11"}, {"10.0.0.1", "10.0.0.3"}, {"10.0.0.2", "10.0.0.22"}, {"remoteport=5433", "remoteport=5432"},
			{"5437'", "5438'"}, {"replconninfo2", "#replconninfo2"}, {"replconninfo2", "replconninfo1"}, {channels(own), channels(streaming()["m1/postgresql.conf"])},
		}},
		{"pg_hba", streaming(), "m2/pg_hba.conf", [][2]string{
			{"host", "hots"}, {"sha256", "sha265"}, {"sha256", "scram-sha-256"}, {" sha256", ""}, {"0/24", "7"}, {"/24", "/33"}, {"host", "local"},
			{"host all", "host"}, {"host ", "host\u00a0"}, {"sha256", "trust"}, {"sha256\n", "sha256\nhost all app 10.0.0.7/32 reject\n"},
			{"sha256", "peer"}, {"sha256", "cert"}, {"trust", "ident"}, {"sha256", "sha256 map=staff"}, {"sha256", "pam"}, {"0.0/24", "1.0/24"},
			{"0/24", "1/32"}, {"sha256", "reject"}, {"trust\n", "trust\nhost all app 10.0.1.* md5\n"}, {"trust\n", "trust\nhost all app 192.168.1/24 md5\n"},
		}},
		{"dcf", group(), "m2/postgresql.conf", [][2]string{
			{"= on", `= "on"`}, {"= on", "= off"}, {"id = 2", "id = 1"}, {"id = 2", "id = 4"}, {"dcf_node_id", "dcf_nodeid"}, {"= 3", "= 3s"}, {"= 3", "= 5"},
			{"dcf_data_path", "#"}, {"'/dcf/log", "'log"}, {`"port"`, `"prot"`}, {"16683", `"16683"`}, {"16683", "16684"}, {"FOLLOWER", "FOLOWER"}, {"FOLLOWER", "LEADER"},
			{`"node_id":2`, `"node_id":1`}, {"10.0.0.2", "db2"}, {"},{", "}{"}, {"},{", "},\n  {"}, {"}]", "}"}, {`"ip"`, "“ip”"}, {`"stream_id":1`, `"stream_id":2`},
		}},
		{"dms", pool("db"), "db1/postgresql.conf", shared},
		{"dss_inst", pool("dss"), "dss1/cfg/dss_inst.ini", inst},
		{"pool_dms", pool("db", "dss"), "db1/postgresql.conf", append(shared, [2]string{"/srv/dss", "/srv/dsss"}, [2]string{"5432", "1613"})},
		{"pool_dss_inst", pool("db", "dss"), "dss1/cfg/dss_inst.ini", inst},
		{"pool_dss_vg", pool("db", "dss"), "dss1/cfg/dss_vg_conf.ini", [][2]string{{"data:", "data="}, {"data:", "+data:"}, {"sdc", "sdb"}, {"sdc", "sdd"}, {"log:", "data:"}}},
	}
}

// TestOneFindingForEachMistake checks that a mistake causes one finding, in the file that has it.
func TestOneFindingForEachMistake(t *testing.T) {
	for _, m := range commonMistakes() {
		t.Run(m.name, func(t *testing.T) {
			golden, err := filepath.Abs(filepath.Join("testdata", m.name+".txt"))
			if err != nil {
				t.Fatal(err)
			}
			t.Chdir(t.TempDir())
			before := m.valid.check(t)
			if slices.ContainsFunc(before, func(f lint.Finding) bool { return !f.Warning }) {
				t.Fatalf("the valid files have errors: %q", before)
			}
			var got strings.Builder
			for _, e := range m.edits {
				found := slices.DeleteFunc(m.valid.with(m.path, strings.Replace(m.valid[m.path], e[0], e[1], 1)).check(t), func(f lint.Finding) bool {
					f.Unparsed = false
					return slices.Contains(before, f)
				})
				if len(found) != 1 || found[0].File != m.path {
					t.Errorf("replacing %q with %q: got %q, want one finding in %s", e[0], e[1], found, m.path)
					continue
				}
				f := found[0]
				fmt.Fprintf(&got, "%.40q -> %.40q\n  %s: %s\n  effect: %s\n  fix: %s\n", e[0], e[1],
					map[bool]string{false: "error", true: "warning"}[f.Warning], f.Summary(), f.Effect, f.Fix)
			}
			if *update {
				if err := os.WriteFile(golden, []byte(got.String()), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if want, err := os.ReadFile(golden); err != nil || got.String() != string(want) {
				t.Errorf("the findings differ from %s (read error %v):\n%s", golden, err, &got)
			}
		})
	}
}

func TestIndependentMistakesAreAllReported(t *testing.T) {
	t.Chdir(t.TempDir())
	const path = "m2/postgresql.conf"
	text := strings.NewReplacer("'*'", `"*"`, "wal_level", "wal_levl", "1GB", "1gb", "10.0.0.1 remoteport", "10.0.0.9 remoteprot").Replace(streaming()[path])
	var lines []int
	for _, f := range streaming().with(path, text).check(t) {
		lines = append(lines, f.Line)
	}
	if want := []int{3, 4, 5, 8, 8}; !slices.Equal(lines, want) {
		t.Errorf("findings on lines %v, want %v", lines, want)
	}
}

// TestTyposGetTheIntendedName swaps two letters in randomly chosen parameter names and keys.
func TestTyposGetTheIntendedName(t *testing.T) {
	t.Chdir(t.TempDir())
	random := rand.New(rand.NewPCG(1, 2))
	const path = "m2/postgresql.conf"
	for _, valid := range []files{streaming(), group()} {
		names := regexp.MustCompile(`([a-z_]{6,})\d?( =|=|":)`).FindAllStringSubmatchIndex(valid[path], -1)
		for range 40 {
			m, text := names[random.IntN(len(names))], []byte(valid[path])
			i := m[2] + random.IntN(m[3]-m[2]-1)
			if text[i] == text[i+1] {
				continue
			}
			text[i], text[i+1] = text[i+1], text[i]
			found, want := valid.with(path, string(text)).check(t), "write "+valid[path][m[2]:m[3]]
			if len(found) != 1 || !strings.HasPrefix(found[0].Fix, want) {
				t.Errorf("typo %s: got %q, want one finding with the fix %q", text[m[2]:m[3]], found, want)
			}
		}
	}
}

func TestAFileThatIsSavedWronglyIsOneFinding(t *testing.T) {
	for _, name := range []string{"postgresql.conf", "pg_hba.conf"} {
		t.Chdir(t.TempDir())
		valid, text := files{"m1/postgresql.conf": "port = 5432\n"}, streaming()["m1/"+name]
		for want, saved := range map[string]string{
			"UTF-16":          "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00",
			"carriage return": strings.ReplaceAll(text, "\n", "\r"),
			"restore":         "",
		} {
			if found := valid.with("m1/"+name, saved).check(t); len(found) != 1 || !strings.Contains(found[0].String(), want) {
				t.Errorf("%s: got %q, want one finding with %q", name, found, want)
			}
		}
		if found := valid.with("m1/"+name, strings.ReplaceAll(text, "\n", "\r\n")).check(t); len(found) > 0 {
			t.Errorf("%s with Windows line endings: got %q, want no findings", name, found)
		}
	}
}

func TestSecretsAreNotPrinted(t *testing.T) {
	t.Chdir(t.TempDir())
	found := files{
		"db/postgresql.conf":      "archive_command = \"upload -p hunter2 %p\"\narchive_cmmand = 'upload -p hunter2'\nprimary_conninfo = 'password=hunter2'\ncredential = \"hunter2\"\n",
		"db/pg_hba.conf":          "hots all all all ldap ldapbindpasswd=hunter2\nhost all all all ldap ldapbindpasswd=my hunter2\n",
		"dss/cfg/dss_inst.ini":    "SSL_PWD_CIPHERTEXT hunter2\nSSL_PDW_CIPHERTEXT=hunter2\nhunter2\n",
		"dss/cfg/dss_vg_conf.ini": "data:/dev/sdb\n",
	}.check(t)
	if text := fmt.Sprintf("%q", found); len(found) < 9 || strings.Contains(strings.ToLower(text), "hunter2") {
		t.Errorf("got %s, want a finding for each of 9 lines, without the secret", text)
	}
}

// FuzzLint checks that any text in any file gives complete findings.
func FuzzLint(f *testing.F) {
	all := commonMistakes()
	for i, m := range all {
		f.Add(uint8(i), m.valid[m.path])
	}
	f.Fuzz(func(t *testing.T, kind uint8, text string) {
		if lower := strings.ToLower(text); strings.Contains(lower, "incl") || strings.Contains(lower, "ifile") {
			t.Skip("the text could include a file outside the test's directory")
		}
		t.Chdir(t.TempDir())
		m := all[int(kind)%len(all)]
		m.valid.with(m.path, text).check(t)
	})
}
