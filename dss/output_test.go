// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss_test

import (
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
)

// call is one command of a recorded session.
type call struct {
	args   []string
	output string
	status int
}

func (c call) String() string { return strings.Join(c.args, " ") }

// session reads a recording: "$ dsscmd ...", output, "[exit status N]".
func session(tb testing.TB, name string) []call {
	tb.Helper()
	var calls []call
	open := false
	for line := range strings.Lines(read(tb, name)) {
		if _, command, ok := strings.Cut(line, "$ dsscmd "); ok {
			calls = append(calls, call{args: strings.Fields(command)})
			open = true
			continue
		}
		if status, ok := strings.CutPrefix(line, "[exit status "); ok {
			n, err := strconv.Atoi(strings.TrimSuffix(strings.TrimSpace(status), "]"))
			if err != nil {
				tb.Fatal(err)
			}
			calls[len(calls)-1].status = n
			open = false
			continue
		}
		if open {
			calls[len(calls)-1].output += line
		}
	}
	if len(calls) < 10 {
		tb.Fatalf("%s has %d commands", name, len(calls))
	}
	return calls
}

func (c call) measure() dss.Measure {
	for i, arg := range c.args {
		if arg == "-m" {
			return dss.Measure(c.args[i+1][0])
		}
	}
	return dss.MeasureBytes
}

// parse parses the command's output. It returns false if the command has no parser.
func (c call) parse() (any, bool, error) {
	var v any
	var err error
	switch c.args[0] {
	case "lsvg":
		v, err = dss.ParseSpace(c.output, c.measure())
	case "ls":
		v, err = dss.ParseEntries(c.output, c.measure(), time.UTC)
	case "getstatus":
		v, err = dss.ParseStatus(c.output)
	case "switch":
		v, err = dss.ParseSwitch(c.output)
	case "getcfg", "setcfg":
		var name, value string
		name, value, err = dss.ParseCfg(c.output)
		v = name + "=" + value
	case "-v":
		v, err = dss.ParseBuild(c.output)
	case "readlink":
		var link, target string
		link, target, err = dss.ParseLink(c.output)
		v = link + " " + target
	case "du":
		v, err = dss.ParseUsage(c.output)
	case "find":
		v, err = dss.ParseFind(c.output)
	case "lscli":
		v, err = dss.ParseClients(c.output)
	case "ts":
		v, err = dss.ParseCallStats(c.output)
	case "auid":
		v, err = dss.ParseBlockID(c.output)
	case "query_latch_remain":
		v, err = dss.ParseLatches(c.output)
	case "inq_reg":
		v, err = dss.ParseRegistration(c.output)
	case "showdisk":
		v, err = dss.ParseStruct(c.output)
	default:
		return nil, false, nil
	}
	return v, true, err
}

// TestOnlyOutputOfSuccessfulCommandsParses verifies that the recorded output of every successful command parses, and
// that the output of a failed command is never accepted as a result.
func TestOnlyOutputOfSuccessfulCommandsParses(t *testing.T) {
	read := 0
	for _, name := range []string{"dsscmd-session.txt", "two-instance-session.txt"} {
		for _, c := range session(t, name) {
			v, has, err := c.parse()
			switch {
			case has && c.status == 0 && err != nil:
				t.Errorf("cannot parse the output of %s: %v", c, err)
			case has && c.status == 0:
				read++
			case has && err == nil:
				t.Errorf("%s failed and gives %+v", c, v)
			case has && !errors.Is(err, dss.ErrOutput):
				t.Errorf("parsing the output of the failed %s = %v, want ErrOutput", c, err)
			}
		}
	}
	if read != 49 {
		t.Errorf("%d outputs were read; want 49", read)
	}
}

func TestValuesInRecordedOutputAreParsed(t *testing.T) {
	day := func(clock string) time.Time {
		at, err := time.Parse(time.DateTime, "2026-11-21 "+clock)
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	const gib = 1 << 30
	table := dss.Space{Name: "data", VolumeCount: 1, Size: 4 * gib, Free: 4185915392, Used: 109051904, UsedPercent: 2.54, Recycle: -1}
	inGiB := table
	inGiB.Free, inGiB.Used = 4185918076, 109049220 // approximate, because dsscmd prints only five decimal places
	detail := table
	detail.Recycle = 268435456
	detail.Volumes = []dss.Volume{{Path: "/opt/omm/dss_home0/dss-dba", Size: 4 * gib, Free: 3917479936, Used: 377487360}}
	want := map[string]any{
		"-v":   dss.Build{Program: "dsscmd", Product: "openGauss", Commit: "178d719a", Compiled: day("09:54:09"), Kind: "Debug"},
		"lsvg": []dss.Space{table}, "lsvg -m M": []dss.Space{table}, "lsvg -m G -t t": []dss.Space{inGiB}, "lsvg -t d": []dss.Space{detail},
		"ls -p +data/dir1 -w 0": []dss.Entry{
			{Type: dss.TypeFile, Name: "f1", Created: day("10:04:42"), Initialized: -1, FID: 32, NodeID: 369435906941952, HasIDs: true},
			{Type: dss.TypeFile, Name: "f2", Created: day("10:04:42"), Size: 8 << 20, Written: 8192, Initialized: -1, FID: 33, NodeID: 387028092986368, HasIDs: true},
		},
		"getcfg -n LSNR_PATH":                 "LSNR_PATH=/opt/omm/dss_home0",
		"setcfg -n _LOG_LEVEL -v 7 -s memory": "_LOG_LEVEL=7",
		"getstatus":                           dss.Status{Instance: 0, State: dss.StateOpen, Mode: dss.ModeReadWrite, Master: 0},
		"switch":                              dss.Status{Instance: 0, State: dss.StateOpen, Mode: dss.ModeReadWrite, Master: 0},
		"du -p +data/dir1 -f KsS":             []dss.Usage{{Path: "+data/dir1", Size: 8 << 20}},
		"find -p +data -n f2":                 []string{"+data/dir1/f2"},
		"readlink -p +data/l1":                "+data/l1 +data/dir1/f2",
		"lscli":                               []dss.ClientProcess{{PID: 19902, Started: 261968, Program: "/opt/omm/app/bin/dsscmd"}},
		"auid -a 65536":                       dss.BlockID{ID: 65536, AU: 64},
		"query_latch_remain -i 0":             dss.Latches{Instance: 0},
	}
	done := map[string]bool{}
	for _, c := range session(t, "dsscmd-session.txt") {
		w, ok := want[c.String()]
		if !ok || c.status != 0 || done[c.String()] {
			continue
		}
		done[c.String()] = true
		if v, _, err := c.parse(); err != nil || !reflect.DeepEqual(v, w) {
			t.Errorf("%s:\n got %+v, %v\nwant %+v", c, v, err, w)
		}
	}
	if len(done) != len(want) {
		t.Errorf("found only %v", done)
	}
	calls := session(t, "two-instance-session.txt")
	if v, _, err := calls[1].parse(); err != nil || v.(dss.Status) != (dss.Status{Instance: 1, State: dss.StateOpen, Mode: dss.ModeReadOnly}) ||
		v.(dss.Status).IsMaster() || !v.(dss.Status).IsReady() {
		t.Errorf("recorded status = %+v, %v; want instance 1, open, read-only, ready and not the master", v, err)
	}
}

func TestStructuresInRecordedOutputAreParsed(t *testing.T) {
	structs := map[string]*dss.Struct{}
	for _, c := range session(t, "dsscmd-session.txt") {
		if c.args[0] != "showdisk" {
			continue
		}
		s, err := dss.ParseStruct(c.output)
		if err != nil {
			t.Fatalf("ParseStruct of %s: %v", c, err)
		}
		structs[s.Name] = s
		again, err := dss.ParseStruct(s.String())
		if err != nil || !reflect.DeepEqual(again, s) {
			t.Errorf("%s is printed as\n%s%v", c, s, err)
		}
	}
	header, err := structs["vg_header"].VGHeader(time.UTC)
	if want := (dss.VGHeader{Checksum: 4080929202, VolumeType: 0x12345679, EntryVolume: "/opt/omm/dss_home0/dss-dba", VGName: "data",
		ValidFlag: 0x5f3759df, SoftwareVersion: 2, Created: time.Date(2026, 11, 21, 9, 56, 59, 0, time.UTC)}); err != nil || header != want {
		t.Errorf("vg_header: %+v, %v; want header = %v and no error", header, err, want)
	}
	core, err := structs["core_ctrl"].CoreCtrl()
	if want := (dss.CoreCtrl{Checksum: 2340907091, Version: 94, AUSize: 8 << 20, VolumeCount: 1,
		FSBlocks:   dss.FreeList{Count: 474, First: dss.BlockID{ID: 8321103999019008, AU: 10, Block: 473}, Last: dss.BlockID{ID: 10240, AU: 10}},
		AUFreeRoot: 9216, AUCount: 38, Volumes: []dss.VolumeAttr{{Size: 4294967296, HighWaterMark: 394264576, Free: 3900702720}}}); err != nil ||
		!reflect.DeepEqual(core, want) {
		t.Errorf("core_ctrl: %+v, %v; want core = %v and no error", core, err, want)
	}
	volumes, err := structs["volume_ctrl"].VolumeCtrl()
	if want := (dss.VolumeCtrl{Checksum: 2306747946, Version: 8, Defs: []dss.VolumeDef{{Flag: 1, Name: "/opt/omm/dss_home0/dss-dba"}}}); err != nil ||
		!reflect.DeepEqual(volumes, want) {
		t.Errorf("volume_ctrl: %+v, %v; want volumes = %v and no error", volumes, err, want)
	}
	if _, err := structs["volume_ctrl"].CoreCtrl(); !errors.Is(err, dss.ErrOutput) {
		t.Errorf("the wrong structure: %v; want ErrOutput", err)
	}
	if n, err := structs["core_ctrl"].Uint("fs_aux_root.free.last.item"); n != 0 || err != nil {
		t.Errorf("Uint(fs_aux_root.free.last.item) = %d, %v; want 0", n, err)
	}
	for _, path := range []string{"nosuch", "fs_block_root", "version.x", "fs_block_root.nosuch"} {
		if _, err := structs["core_ctrl"].Uint(path); !errors.Is(err, dss.ErrOutput) {
			t.Errorf("Uint(%q) = %v, want ErrOutput", path, err)
		}
	}
}

// TestRecordedErrorCodesMapToErrors verifies that the error code in the output of a failed command maps to the
// correct error.
func TestRecordedErrorCodesMapToErrors(t *testing.T) {
	for _, test := range []struct {
		call string
		code dss.Code
		is   error
	}{
		{"mkdir -p +novg -d dir1", 2040, dss.ErrNoVolumeGroup},
		{"mkdir -p data -d x", 2193, fs.ErrInvalid},
		{"touch -p +data/dir1/f1", 2241, fs.ErrExist},
		{"rename -o +data/dir1/f3 -n +data/dir1/f4", 2190, fs.ErrNotExist},
		{"rm -p +data/dir1", 2192, dss.ErrWrongType},
		{"rmdir -p +data/dir1", 2231, syscall.ENOTEMPTY},
		{"getcfg -n NOSUCH", 108, fs.ErrInvalid},
		{"setcfg -n INST_ID -v 3", 112, fs.ErrInvalid},
		{"cv -g data -v /opt/omm/dss_home0/dss-dba", 2100, nil},
		{"query_hotpatch", 2464, errors.ErrUnsupported},
		{"getstatus -X", 0, nil},
		{"kickh -i 0", 0, nil},
	} {
		for _, c := range session(t, "dsscmd-session.txt") {
			if c.String() != test.call || c.status == 0 {
				continue
			}
			err := dss.ParseFailure(c.args[0], c.output)
			var got *dss.Error
			if errors.As(err, &got) != (test.code != 0) || got != nil && got.Code != test.code || test.is != nil && !errors.Is(err, test.is) {
				t.Errorf("ParseFailure of %s = %v, want code %d and a match for %v", c, err, test.code, test.is)
			}
		}
	}
}

func TestStatus(t *testing.T) {
	for text, want := range map[string]dss.Status{
		"Server status of instance 2 is prepare and NORMAL.\nMaster id is 4294967295 .\nDSS_MAINTAIN is TRUE.\n": {Instance: 2, Master: -1, Maintenance: true},
		"Server status of instance 2 is recovery and READONLY.\nMaster id is -1 .\n":                             {Instance: 2, Master: -1, State: dss.StateRecovery, Mode: dss.ModeReadOnly},
		"noise\nServer status of instance 2 is switch and READONLY.\nMaster id is 1.\nNew is 5.\n":               {Instance: 2, Master: 1, State: dss.StateSwitch, Mode: dss.ModeReadOnly},
	} {
		if got, err := dss.ParseStatus(text); err != nil || got != want {
			t.Errorf("ParseStatus(%q) = %+v, %v; want %+v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "Server status is 1.\n", "Server status of instance 2 is open and READONLY.\n", "Master id is 1 .\n",
		"Server status of instance 64 is open and READONLY.\nMaster id is 1 .\n", "Server status of instance 2 is shut and READONLY.\nMaster id is 1 .\n"} {
		if got, err := dss.ParseStatus(text); !errors.Is(err, dss.ErrOutput) || got != (dss.Status{}) {
			t.Errorf("ParseStatus(%q) = %+v, %v; want the zero value and ErrOutput", text, got, err)
		}
	}
	other, err := dss.ParseSwitch("Switch completed. Current status:\n  Local instance: 1\n  Master instance: 0\n  Server status: open, READONLY\n")
	if want := (dss.Status{Instance: 1, Master: 0, State: dss.StateOpen, Mode: dss.ModeReadOnly}); err != nil || other != want || other.IsMaster() {
		t.Errorf("ParseSwitch = %+v, %v; want %+v, which is not the master", other, err, want)
	}
	if got, want := other.String(), "instance 1: open, READONLY, master 0"; got != want {
		t.Errorf("String() = %q, want %q", got, want)
	}
}

// TestUnknownAndMergedColumns verifies that unknown columns are ignored. Columns that run together
// are separated where possible, and are otherwise rejected or flagged.
func TestUnknownAndMergedColumns(t *testing.T) {
	entries := func(text string) []dss.Entry {
		e, err := dss.ParseEntries(text+"Succeed to ls dir info +data.\n", dss.MeasureKiB, time.UTC)
		if err != nil {
			t.Errorf("ParseEntries(%q): %v; want no error", text, err)
		}
		return e
	}
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for text, want := range map[string]dss.Entry{
		"type time size name\n- 2026-01-02 03:04:05 1.50000 f\n":                                                  {Type: dss.TypeFile, Name: "f", Created: at, Size: 1536, Written: -1, Initialized: -1},
		"type time size written_size min_inited_size name fid node_id\nl 2026-01-02 03:04:05 2.0 1.0 0.5 f 7 8\n": {Type: dss.TypeLink, Name: "f", Created: at, Size: 2048, Written: 1024, Initialized: 512, FID: 7, NodeID: 8, HasIDs: true},
		"type time size written_size name fid node_id\nd 2026-01-02 03:04:05 0.0 0.0 f 12345351843720897536\n":    {Name: "f", Created: at, Initialized: -1},
		"type owner time size written_size name fid node_id new\nd me 2026-01-02 03:04:05 0.0 0.0 f 1 2 3\n":      {Name: "f", Created: at, Initialized: -1, FID: 1, NodeID: 2, HasIDs: true},
	} {
		if got := entries(text); len(got) != 1 || got[0] != want {
			t.Errorf("ParseEntries(%q) = %+v, want only %+v", text, got, want)
		}
	}
	for _, text := range []string{"", "type time size\n", "type time size name\n", "type time size name\n? 2026-01-02 03:04:05 1.0 f\nSucceed to ls\n",
		"type time size name\n- 2026-01-02 1.0 f\nSucceed to ls\n", "type time size name\n- 2026-01-02 03:04:05 -1.0 f\nSucceed to ls\n",
		"type time size name\n- 2026-01-02 03:04:05 1e300 f\nSucceed to ls\n"} {
		if e, err := dss.ParseEntries(text, dss.MeasureKiB, time.UTC); !errors.Is(err, dss.ErrOutput) || e != nil {
			t.Errorf("ParseEntries(%q) = %+v, %v; want nil and ErrOutput", text, e, err)
		}
	}

	const head = "vg_name       volume_count        size                free                 used                 percent(%)          \n"
	space := func(row string) ([]dss.Space, error) {
		return dss.ParseSpace(head+row+"\nSucceed to display lsvg info.\n", dss.MeasureBytes)
	}
	long := strings.Repeat("v", 20)
	if got, err := space(long + "3                   1.0 1.0 0.0 0.00"); err != nil || got[0].Name != long || got[0].VolumeCount != 3 {
		t.Errorf("space of a name that fills its column = %+v, %v; want the whole name and 3 volumes", got, err)
	}
	for _, row := range []string{long + "13 1.0 1.0 0.0 0.00", "x1 1.0 1.0 0.0 0.00", "data 1 1.0 1.0 x 0.00",
		"data 1 nan 1.0 1.0 0.00", "data 1 inf 1.0 1.0 0.00", "data 1 1.0 1.0 1.0 nan"} {
		if got, err := space(row); !errors.Is(err, dss.ErrOutput) {
			t.Errorf("space from row %q = %+v, %v; want ErrOutput", row, got, err)
		}
	}
	for _, text := range []string{"", head, "vg_name:a\n", "vg_name:a\nSucceed to display lsvg info.\n",
		"vg_name:a\n volume_count:x\nSucceed to display lsvg info.\n",
		"vg_name:a\n volume_count:1\n vg_size:1\n vg_free:1\n vg_used:1\n vg_used_percent:1\nSucceed to display lsvg info.\n"} {
		if got, err := dss.ParseSpace(text, dss.MeasureBytes); !errors.Is(err, dss.ErrOutput) || got != nil && len(got) == 0 {
			t.Errorf("ParseSpace(%q) = %+v, %v; want ErrOutput", text, got, err)
		}
	}
}

func TestParseCfgAndParseBuild(t *testing.T) {
	if name, value, err := dss.ParseCfg("Succeed to get cfg, name is LOG_HOME, value is (null).\n"); name != "LOG_HOME" || value != "" || err != nil {
		t.Errorf("ParseCfg of a null value = %q, %q, %v; want LOG_HOME and an empty value", name, value, err)
	}
	if _, value, err := dss.ParseCfg("Succeed to get cfg, name is SSL_CIPHER, value is a. b..\n"); value != "a. b." || err != nil {
		t.Errorf("ParseCfg of a value with dots = %q, %v; want \"a. b.\"", value, err)
	}
	if _, _, err := dss.ParseCfg("Failed to get cfg, name is SSL_PWD_CIPHERTEXT, value is s3cr3t.\n"); err == nil || strings.Contains(err.Error(), "s3cr3t") {
		t.Errorf("ParseCfg of a failure = %v, want an error without the secret", err)
	}
	b, err := dss.ParseBuild("dssserver (openGauss 7.0.0-RC2 build 6b30791c) compiled at 2025-09-23 01:02:03 Release (DSSTEST ON)\n")
	if err != nil || b.Kind != "Release" || !b.Test || b.Product != "openGauss 7.0.0-RC2" || !b.Target(now).TestBuild || b.Target(now).Debug {
		t.Errorf("ParseBuild = %+v, %v; want a release build of openGauss 7.0.0-RC2 with tests on", b, err)
	}
}

func TestRegistrationsAndReservationsAreParsed(t *testing.T) {
	for text, want := range map[string]dss.Registration{
		"Begin to inq reg.\niofence_key=0,               \nThe node 1 is not registered, inq_result = 0.\nSucceed to inq reg host 1.\n": {Instance: 1, Keys: []int{0}},
		"iofence_key=-1\nThe node 1 is not registered, inq_result = 0.\n":                                                               {Instance: 1, Keys: []int{}},
		"The node 1 is registered, inq_result = 2.\niofence_key=0,1,63\n":                                                               {Instance: 1, State: dss.RegFull, Keys: []int{0, 1, 63}},
		"The node 1 is registered partially, inq_result = 1.\n":                                                                         {Instance: 1, State: dss.RegPartly},
		"The node 0 is registered but no reservation holder, inq_result = 1.\n":                                                         {State: dss.RegPartly, NoHolder: true},
	} {
		if got, err := dss.ParseRegistration(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("ParseRegistration(%q) = %+v, %v; want %+v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "Begin to inq reg.\n", "The node 1 is registered, inq_result = 0.\n", "The node 1 is not registered, inq_result = 2.\n",
		"The node 64 is not registered, inq_result = 0.\n", "iofence_key=a\n", "iofence_key=64\nThe node 1 is not registered, inq_result = 0.\n",
		"The node 1 is registered, inq_result = 2.\nThe node 1 is not registered, inq_result = 0.\n",
		"The node 0 is registered but no reservation holder, inq_result = 0.\n"} {
		if got, err := dss.ParseRegistration(text); !errors.Is(err, dss.ErrOutput) {
			t.Errorf("ParseRegistration(%q) = %+v, %v; want ErrOutput", text, got, err)
		}
	}
	const head = "Dev                  Generation           RESKEY               REGKEY              \n"
	const end = "Succeed to inquiry LUN information, or inquiry reservations.\n"
	got, err := dss.ParseReservations(head + "/dev/sda             7                    0                    0,1                 \n" +
		"/dev/mapper/a-very-long-name 8                    -                    -                   \n/dev/sdc 9 4 -1,70\n" + end)
	if want := []dss.Reservation{{"/dev/sda", 7, 0, []int64{0, 1}}, {"/dev/mapper/a-very-long-name", 8, -1, nil},
		{"/dev/sdc", 9, 4, []int64{-1, 70}}}; err != nil ||
		!reflect.DeepEqual(got, want) {
		t.Errorf("ParseReservations = %+v, %v; want %+v", got, err, want)
	}
	for _, text := range []string{"", end, head, head + "/dev/sda 7 0\n" + end, head + "/dev/sda x 0 0\n" + end, "Dev RESKEY\n" + end} {
		if got, err := dss.ParseReservations(text); !errors.Is(err, dss.ErrOutput) {
			t.Errorf("ParseReservations(%q) = %+v, %v; want ErrOutput", text, got, err)
		}
	}
	lun := func(dev, vendor, model, array, id, wwn string) string {
		return fmt.Sprintf("%-20s %-20s %-20s %-20s %-15s %-20s\n", dev, vendor, model, array, id, wwn)
	}
	const long = "/dev/mapper/a-very-long-name"
	lunHead := lun("Dev", "Vendor", "Model", "ArraySN", "LUNID", "LUNWWN")
	luns, err := dss.ParseLUNs(lunHead + lun("/dev/sda", "A VENDOR", "X 100", "210235", "7", "6a1") + lun(long, "V", "", "S", "8", "") + end)
	if want := []dss.LUN{{"/dev/sda", "A VENDOR", "X 100", "210235", 7, "6a1"}, {long, "V", "", "S", 8, ""}}; err != nil || !reflect.DeepEqual(luns, want) {
		t.Errorf("ParseLUNs = %+v, %v; want %+v", luns, err, want)
	}
	for _, text := range []string{"", lunHead, lunHead + "/dev/sda a\n" + end} {
		if got, err := dss.ParseLUNs(text); !errors.Is(err, dss.ErrOutput) {
			t.Errorf("ParseLUNs(%q) = %+v, %v; want ErrOutput", text, got, err)
		}
	}
	latches, err := dss.ParseLatches("Vg data lock remain in inst 1, latch status is 1.\nDisk latch remain in inst 1, latch status is 1.\nSucceed to query inst 1 latch type 0.\n")
	if want := (dss.Latches{Instance: 1, Disk: true, VG: "data"}); err != nil || latches != want {
		t.Errorf("ParseLatches = %+v, %v; want %+v", latches, err, want)
	}
}
