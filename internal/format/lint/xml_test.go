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

const xmlVariations = "testdata/variations/cluster_xml.tsv"

// omReleases lists the releases of OM whose verdicts are recorded, in the order of the columns.
func omReleases() []string { return []string{"5.0.3", "6.0.2", "7.0.0-RC3"} }

func xmlKinds() []string { return []string{"single", "plain", "cm", "dcf", "dss", "sites"} }

// xmlLine returns the PARAM element for "name=value".
func xmlLine(setting string) string {
	name, value, _ := strings.Cut(setting, "=")
	return `<PARAM name="` + name + `" value="` + strings.ReplaceAll(value, `"`, "&quot;") + `"/>`
}

// clusterXML returns the lines of a valid file. OM checks that the devices of shared storage exist, so they are
// ones that every machine has.
func clusterXML(kind string) []string {
	const addresses = "10.0.0.1,10.0.0.2,10.0.0.3"
	hosts := 3
	cluster := []string{"clusterName=orders", "gaussdbAppPath=/opt/app", "gaussdbLogPath=/var/log/omm", "tmpMppdbPath=/opt/tmp", "gaussdbToolPath=/opt/om"}
	layout := []string{"nodeNames=db1,db2,db3", "backIp1s=" + addresses}
	primary := []string{"dataNum=1", "dataPortBase=15400", "dataNode1=/data/dn,db2,/data/dn,db3,/data/dn", "dataNode1_syncNum=1"}
	var each []string
	switch kind {
	case "single":
		hosts, layout = 1, []string{"nodeNames=db1", "backIp1s=10.0.0.1"}
		primary = []string{"dataNum=1", "dataNode1=/data/dn", "dataNode1_syncNum=0"}
	case "plain":
		primary = append(primary, "dataListenIp1=10.1.0.1,10.1.0.2,10.1.0.3", "dataNodeXlogPath1=/wal,/wal,/wal")
	case "cm":
		cluster, primary = append(cluster, "floatIp1=10.0.0.100"), append(primary, "floatIpMap1=floatIp1,floatIp1,floatIp1")
	case "dcf":
		const node = `{"stream_id":1,"node_id":%d,"ip":"10.0.0.%[1]d","port":16683,"role":"%s"}`
		cluster = append(cluster, "enable_dcf=on", "dcf_config=["+fmt.Sprintf(node, 1, "LEADER")+","+fmt.Sprintf(node, 2, "FOLLOWER")+","+fmt.Sprintf(node, 3, "FOLLOWER")+"]")
	case "dss":
		cluster = append(cluster, "enable_dss=on", "dss_home=/opt/dss", "ss_dss_vg_name=data", "dss_vg_info=data:/dev/null,log:/dev/zero",
			"votingDiskPath=/dev/random", "shareDiskDir=/dev/urandom", "dss_ssl_enable=off", "ss_interconnect_type=TCP")
	case "sites":
		primary = append(primary, "localStreamIpmap1=(10.0.0.1,10.9.0.1),(10.0.0.2,10.9.0.2),(10.0.0.3,10.9.0.3)",
			"remoteStreamIpmap1=(10.2.0.1,10.9.2.1),(10.2.0.2,10.9.2.2)", "remotedataPortBase=15400")
	}
	if kind != "single" && kind != "plain" {
		each = []string{"cmDir=/data/cm"}
		primary = append(primary, "cmsNum=1", "cmServerPortBase=15000", "cmServerlevel=1", "cmServerRelation=db1,db2,db3",
			"cmServerListenIp1="+addresses, "cmServerHaIp1="+addresses)
	}
	lines := []string{`<?xml version="1.0" encoding="UTF-8"?>`, "<ROOT>", "<CLUSTER>"}
	add := func(settings ...[]string) {
		for _, s := range slices.Concat(settings...) {
			lines = append(lines, xmlLine(s))
		}
	}
	add(cluster, layout)
	lines = append(lines, "</CLUSTER>", "<DEVICELIST>")
	for i := 1; i <= hosts; i++ {
		lines = append(lines, fmt.Sprintf(`<DEVICE sn="%d">`, i))
		add(strings.Fields(fmt.Sprintf("name=db%d azName=AZ1 azPriority=1 backIp1=10.0.0.%[1]d sshIp1=10.0.0.%[1]d cascadeRole=off", i)), each, primary)
		lines, primary = append(lines, "</DEVICE>"), nil
	}
	return append(lines, "</DEVICELIST>", "</ROOT>")
}

// variedXML returns the file for a variation: the kind of cluster, the index of a line, and its new text.
func variedXML(variation string) string {
	parts := strings.SplitN(variation, " ", 3)
	lines := clusterXML(parts[0])
	at, _ := strconv.Atoi(parts[1])
	lines[at] = parts[2]
	return strings.Join(lines, "\n") + "\n"
}

// recordedXML returns the variations, and for each a y or n for each of omReleases.
func recordedXML(t *testing.T) (variations, verdicts []string) {
	t.Helper()
	rows, err := os.ReadFile(xmlVariations)
	if err != nil {
		t.Fatal(err)
	}
	for row := range strings.Lines(string(rows)) {
		verdict, text, _ := strings.Cut(strings.TrimSuffix(row, "\n"), "\t")
		variations, verdicts = append(variations, text), append(verdicts, verdict)
	}
	return variations, verdicts
}

// TestLintAgreesWithOM requires no false error, and 95% of OM's refusals. With -v it prints the counts.
func TestLintAgreesWithOM(t *testing.T) {
	variations, verdicts := recordedXML(t)
	t.Chdir(t.TempDir())
	for column, version := range omReleases() {
		refusals, found := 0, 0
		for i, v := range variations {
			errs := slices.DeleteFunc(files{"cluster.xml": variedXML(v)}.checkFor(t, version), func(f lint.Finding) bool { return f.Warning })
			if verdicts[i][column] == 'y' {
				if len(errs) > 0 {
					t.Errorf("OM %s reads %s, but lint reports %q", version, v, errs)
				}
				continue
			}
			refusals++
			if len(errs) > 0 {
				found++
			} else {
				t.Logf("missed for %s: %s", version, v)
			}
		}
		t.Logf("OM %s: %d variations, %d refusals, %d found", version, len(variations), refusals, found)
		if refusals == 0 || refusals == len(variations) || found*100 < refusals*95 {
			t.Errorf("lint finds %d of %d refusals of OM %s, want 95%%, and both verdicts", found, refusals, version)
		}
	}
}

func TestEachMistakeInXMLIsOneFinding(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range [][4]string{
		{"plain", "10.0.0.1,10.0.0.2,", "10.0.0.1,10.0.0.9,", "entry 2 is 10.0.0.9, but the backIp1 of db2 is 10.0.0.2"},
		{"plain", "db1,db2,db3", "db1,db2,db-3", `no DEVICE has the name "db-3"`},
		{"plain", "cascadeRole", "cascadeRol", "write cascadeRole instead of cascadeRol"},
		{"plain", `syncNum" value="1"`, `syncNum" value="3"`, "use a number from 0 to 2"},
		{"plain", "</CLUSTER>", xmlLine("gaussdbAppPath=/other") + "</CLUSTER>", "OM uses the first value"},
		{"plain", `value="off"`, `value="no"`, "OM reads the file, but gausskit"},
		{"plain", "<?xml", "\n<?xml", "not at the start of the file"},
		{"plain", `"orders"`, "“orders”", "retype the line"},
		{"plain", "UTF-8", "GBK", `write encoding="UTF-8"`},
		{"plain", "orders", "\xb6\xa9", "save the file as UTF-8"},
		{"dcf", "LEADER", "LEDAER", "OM installs the value, but"},
		{"dss", "/dev/zero", "/dev/null", "the device /dev/null is used twice"},
	} {
		valid := strings.Join(clusterXML(c[0]), "\n")
		if found := (files{"cluster.xml": valid}).check(t); len(found) > 0 {
			t.Fatalf("the valid file %s has findings: %q", c[0], found)
		}
		found := files{"cluster.xml": strings.Replace(valid, c[1], c[2], 1)}.check(t)
		if len(found) != 1 || !strings.Contains(found[0].String(), c[3]) {
			t.Errorf("with %q: got %q, want one finding with %q", c[2], found, c[3])
		}
	}
}

// TestXMLThatOMNormalizesHasNoError has the values that OM reads only after it has cleaned them as paths.
func TestXMLThatOMNormalizesHasNoError(t *testing.T) {
	t.Chdir(t.TempDir())
	valid := strings.Join(clusterXML("plain"), "\n")
	for _, value := range []string{"1/", "./1"} {
		if found := (files{"cluster.xml": strings.Replace(valid, `syncNum" value="1`, `syncNum" value="`+value, 1)}).check(t); len(found) > 0 {
			t.Errorf("dataNode1_syncNum = %s has the findings %q, want none", value, found)
		}
	}
}

func TestLeadingZerosAreAWarningBeforeRelease6(t *testing.T) {
	t.Chdir(t.TempDir())
	valid := strings.Join(clusterXML("sites"), "\n")
	for _, c := range [][2]string{{"10.9.0.3", "10.9.00.3"}, {`sshIp1" value="10.0.0.1`, `sshIp1" value="10.0.0.001`}} {
		for version, warns := range map[string]bool{"5.0.3": true, "6.0.2": false} {
			found := files{"cluster.xml": strings.Replace(valid, c[0], c[1], 1)}.checkFor(t, version)
			if len(found) != 1 || found[0].Warning != warns {
				t.Errorf("%s with %s: got %q, want one finding, and a warning: %t", version, c[1], found, warns)
			}
		}
	}
}

// FuzzClusterXML checks that any text gives complete findings.
func FuzzClusterXML(f *testing.F) {
	for _, kind := range xmlKinds() {
		f.Add(strings.Join(clusterXML(kind), "\n"))
	}
	f.Fuzz(func(t *testing.T, text string) {
		t.Chdir(t.TempDir())
		files{"cluster.xml": text}.check(t)
	})
}
