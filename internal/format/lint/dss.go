// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/internal/message/problem"
)

const (
	dssRejected = "dssserver does not start"
	maxDSSFile  = 64 << 10
	instID      = "INST_ID"
	nodesList   = "DSS_NODES_LIST"
	groupsFile  = "dss_vg_conf.ini" // stands for the whole file in a set of flaws
)

// home is the DSS configuration of one instance. Either file may be missing.
type home struct {
	dss.Member
	flawed flaws
	paired bool // with a server; see Linter.pairHomes
}

// read-only
var dssAdvice = map[dss.Reason]advice{
	dss.ReasonFileSize:      {dssRejected, "shorten the file"},
	dss.ReasonLineLength:    {dssRejected, "shorten the line"},
	dss.ReasonNoEquals:      {dssRejected, "write NAME=value, or begin the line with #"},
	dss.ReasonNoKey:         {dssRejected, "write NAME=value, or begin the line with #"},
	dss.ReasonUnknownKey:    {dssRejected, "remove the line, or pass the server's version with --release"},
	dss.ReasonRenamedKey:    {dssRejected, "rename the parameter, or pass the server's version with --release"},
	dss.ReasonDebugKey:      {"a release build does not start", "remove the line"},
	dss.ReasonDuplicateKey:  {dssRejected, "remove one of the lines"},
	dss.ReasonInclude:       {dssRejected, "correct the path, or remove the line"},
	dss.ReasonNoDSS:         {"the file cannot be checked", "pass a version with shared storage in --release"},
	dss.ReasonRelativePath:  {"dssserver and its tools use different directories", "begin the path with /"},
	dss.ReasonSelfNotListed: {"this instance cannot join the cluster", "set INST_ID to the id of this member's entry in DSS_NODES_LIST"},
	dss.ReasonMultipath:     {dssRejected, "set MPATHPERSIST_DSS_PATH"},
	dss.ReasonNoCM:          {noCluster, "set DSS_CM_SO_NAME=libclient.so"},
	dss.ReasonSimulation:    {noCluster, "set DSS_CM_SO_NAME=libclient.so"},
	dss.ReasonSocketPath:    {"dsscmd cannot connect without -U", "set LSNR_PATH to DSS_HOME, unless this directory is a copy"},
	dss.ReasonIncomplete:    {"connections fail or are not encrypted", "set SSL_CA, SSL_CERT and SSL_KEY, or none of them"},
	dss.ReasonBadIP:         {"the other instances cannot connect to this one", "use the instance's IPv4 address"},
	dss.ReasonDuplicateNode: {noCluster, "give each entry its own id"},
	dss.ReasonAddressClash:  {noCluster, "give each instance its own address or port"},
	dss.ReasonNodeGap:       {"adding an instance requires a restart", "number the instances from 0 without gaps"},
	dss.ReasonNodeOrder:     {"the list works here, but ss_interconnect_url requires ascending ids", "sort the entries by id"},
	dss.ReasonNoColon:       {dssRejected, "write the group and its volume with a colon, as in data:/dev/sdb"},
	dss.ReasonNoName:        {dssRejected, "write the group and its volume with a colon, as in data:/dev/sdb"},
	dss.ReasonNoVGs:         {dssRejected, "add a line such as data:/dev/sdb"},
	dss.ReasonNameLength:    {"the group is not found under this name", "shorten the name"},
	dss.ReasonBadName:       {"the group cannot be created or opened", "remove the other characters from the name"},
	dss.ReasonDuplicateVG:   {dssRejected, "give each group its own name"},
	dss.ReasonDuplicatePath: {dssRejected, "give each group its own volume"},
	dss.ReasonXlogVG:        {"DSS cannot identify the WAL group", "set it to the position of the WAL group in dss_vg_conf.ini, counted from 0"},
	dss.ReasonSameID:        {noCluster, "set INST_ID to the id of this member's entry in DSS_NODES_LIST"},
	dss.ReasonNodeUnseen:    {notCompared, passAllFiles},
	dss.ReasonNotListed:     {noCluster, sameList},
	dss.ReasonNodesDiffer:   {noCluster, sameList},
	dss.ReasonTextDiffers:   {"tools that compare the text report a difference", sameList},
	dss.ReasonParamDiffers:  {noCluster, sameValue},
	dss.ReasonParamUnlike:   {"the instances behave differently", sameValue},
	dss.ReasonVGsDiffer:     {"the instances disagree about the volumes and their locks", "copy one dss_vg_conf.ini to all members"},
	dss.ReasonSharedPath:    {"the instances overwrite each other's files", "give each instance its own directory"},
	dss.ReasonShmKey:        {"the instances corrupt each other's memory", "give each instance its own _SHM_KEY"},
	dss.ReasonDiskMode:      {"concurrent writes can corrupt the volumes", "set STORAGE_MODE=SHARE_DISK"},
	dss.ReasonLockPath:      {"concurrent writes can corrupt the volumes", sameValue},
	dss.ReasonSSLDiffers:    {noCluster, "configure SSL on all members or on none"},
}

// readHome reads the files whose paths are not empty.
func (l *Linter) readHome(member, dir, inst, vgs string) error {
	h := &home{Member: dss.Member{Name: member, Home: dss.Home{Dir: dir}}, flawed: flaws{}}
	for _, path := range []string{inst, vgs} {
		if path == "" {
			continue
		}
		raw, err := l.read(path)
		if err != nil {
			return err
		}
		if len(raw) > maxDSSFile {
			l.add(Finding{File: path}.saying("the file is longer than 64 KiB", dssAdvice[dss.ReasonFileSize]))
			return nil
		}
	}
	if vgs != "" {
		h.Home.VGs = dss.ParseVGs(vgs, l.decode(vgs, l.raw[vgs], dssRejected))
	}
	if inst != "" {
		original := dss.ParseInst(inst, string(l.raw[inst]))
		if strings.Contains(strings.ToUpper(original.String()), "IFILE") { // only OpenInst reads the included files
			var err error
			if original, err = dss.OpenInst(inst); err != nil {
				return err
			}
		}
		h.Home.Inst = l.correctInst(original)
	}
	l.homes = append(l.homes, h)
	return nil
}

// correctInst reports the evident mistakes in a dss_inst.ini, and returns the file without them.
func (l *Linter) correctInst(original *dss.Inst) *dss.Inst {
	path := original.Name()
	text := l.decode(path, []byte(original.String()), dssRejected)
	lines := strings.Split(text, "\n")
	var names []string
	for p := range dss.Params(l.release) {
		names = append(names, p.Name)
	}
	for i, line := range lines {
		name, _, _ := splitLine(ascii(line))
		if p, ok := dss.ParamByName(nearest(strings.ToUpper(name), names), l.release); !ok || p.Secret {
			l.lines[path][i] = "" // the line may contain a secret
		}
	}
	for _, p := range dss.ParseInst(path, text).Lint(dss.Target{Release: l.release}).Fatal() {
		if p.Line == 0 {
			continue
		}
		if c, found := correctInstLine(lines[p.Line-1], names); found {
			l.add(l.at(path, p.Line, c.field).saying(c.what, advice{dssRejected, c.fix}))
			lines[p.Line-1] = c.text
		}
	}
	if text = strings.Join(lines, "\n"); text == original.String() {
		return original
	}
	// ParseInst does not read included files, so append their settings.
	for s := range original.Settings() {
		if s.File == path {
			continue
		}
		if _, set := dss.ParseInst(path, text).Get(s.Name); !set && dss.ParamReleases(s.Name) != 0 {
			text += "\n" + s.Name + "=" + s.Value
		}
	}
	return dss.ParseInst(path, text)
}

func correctInstLine(line string, names []string) (c correction, found bool) {
	name, separator, value := splitLine(ascii(line))
	right := nearest(strings.ToUpper(name), names)
	switch {
	case plaintext.Unseen(line) != "":
		return correction{plaintext.Unseen(line), retype(""), right, ascii(line)}, true
	case right == "" || value == "":
		return c, false
	case dss.ParamReleases(name) == 0:
		return correction{"unknown parameter", instead(right, name), name, right + "=" + value}, true
	case separator != "=":
		return correction{"the name is not followed by one =", "write " + shown(name+"="+value), name, name + "=" + value}, true
	case strings.HasPrefix(value, `"`):
		return correction{"the double quotes are read as part of the value", "remove them", name, name + "=" + strings.Trim(value, `"`)}, true
	case trailingComment.MatchString(line):
		return correction{"the comment is read as part of the value", "move the comment to its own line", name, name + "=" + value}, true
	}
	return c, false
}

func (l *Linter) checkHome(h *home) {
	if !h.paired && h.Home.Dir != "" { // LSNR_PATH is compared with it
		if dir, err := filepath.Abs(h.Home.Dir); err == nil {
			h.Home.Dir = dir
		}
	}
	for _, p := range h.Home.Lint(dss.Target{Release: l.release}) {
		if p.Reason != dss.ReasonSelfNotListed || !h.flawed[nodesList] {
			l.reportDSS(h, p)
		}
	}
}

// subject returns the entry in h.flawed for a key in one of the home's files.
func (h *home) subject(file, key string) string {
	if h.Home.VGs != nil && file == h.Home.VGs.Name() {
		return groupsFile
	}
	return key
}

func (l *Linter) reportDSS(h *home, p dss.Problem) {
	usual := advice{dssRejected, "correct the value"}
	if p.Key == nodesList {
		usual.fix = listForm
	}
	if param, ok := dss.ParamByName(p.Key, l.release); ok && p.Text != "" {
		words := strings.Split(cmp.Or(param.Values, problem.If(p.Reason == dss.ReasonBadBool, "TRUE|FALSE")), "|")
		if right := cmp.Or(nearest(strings.ToUpper(p.Text), words), nearest(strings.ToLower(p.Text), words)); right != "" {
			usual.fix = instead(right, p.Text)
		}
	}
	a := cmp.Or(dssAdvice[p.Reason], usual)
	if strings.HasPrefix(p.Text, `"`) {
		a.fix = "remove the double quotes, which are read as part of the value"
	}
	rule := description(dss.Problem{Reason: p.Reason, Offset: -1, Detail: p.Detail}, p.Reason)
	switch p.Reason { // the descriptions of these would repeat the effect
	case dss.ReasonUnknownKey:
		rule = "unknown parameter: " + p.Detail
	case dss.ReasonDuplicateKey:
		rule = "set twice, " + p.Detail
	}
	f := l.at(p.File, p.Line, p.Key).saying(join(": ", quote(p.Text), rule), a)
	f.Warning, f.minor = p.Reason.IsWarning(), p.Reason.IsWarning()
	if !f.Warning {
		h.flawed[h.subject(p.File, p.Key)] = true
	}
	if port := strings.TrimLeft(p.Text, "0"); p.Reason == dss.ReasonPort && len(dss.LintNodes("0:127.0.0.1:"+port)) == 0 {
		f = f.saying("the port "+p.Text+" has a leading zero", advice{"dssserver ignores the zero, but " + notCompared, instead(port, p.Text)})
		f.Warning = true
	}
	l.addOnce(f)
}

func (l *Linter) anyHomeFlawed(names ...string) bool {
	return slices.ContainsFunc(l.homes, func(h *home) bool { return h.flawed.has(names...) })
}

// compareHomes compares the DSS instances whose data directory was not given.
func (l *Linter) compareHomes() {
	var members []dss.Member
	byName := map[string]*home{}
	for _, h := range l.homes {
		if !h.paired && h.Home.Inst != nil {
			members, byName[h.Name] = append(members, h.Member), h
		}
	}
	// These checks use the instance's entry in the list, if only to find its machine.
	needIdentity := []dss.Reason{dss.ReasonSelfNotListed, dss.ReasonNodeUnseen, dss.ReasonNotListed, dss.ReasonSharedPath, dss.ReasonShmKey, dss.ReasonDiskMode}
	found := slices.DeleteFunc(dss.LintCluster(members, dss.Target{Release: l.release}), func(p dss.Problem) bool {
		return p.Reason == dss.ReasonNoSettings || l.anyHomeFlawed(byName[p.Node].subject(p.File, p.Key))
	})
	for _, p := range found {
		if !slices.Contains(needIdentity, p.Reason) || !l.anyHomeFlawed(instID, nodesList) {
			l.reportDSS(byName[p.Node], p)
		}
	}
}
