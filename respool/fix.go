// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// Mend fixes the findings that have exactly one possible fix and need no decision. It returns the
// corrected input and the findings that were resolved. Lint the result to see what remains. The
// argument is not modified.
//
// Mend renames parameters, moves pg_hba.conf lines out of postgresql.conf, and corrects node lists.
// A parameter that the release does not know is replaced with its current equivalent, or removed.
// Mend also makes ss_instance_id, ss_dss_conn_path and XLOG_VG_ID consistent with the other files,
// sets the switches that shared storage requires, and removes rejected options from commands.
func Mend(in Input) (Input, []Finding) {
	before := Lint(in)
	out := in
	out.Sites = slices.Clone(in.Sites)
	for i := range out.Sites {
		site := &out.Sites[i]
		site.Nodes, site.Commands = slices.Clone(site.Nodes), slices.Clone(site.Commands)
		for j := range site.Nodes {
			fixNode(&site.Nodes[j], in.Release, *site)
		}
		fixCommands(site, in.Release)
	}
	left := map[Finding]bool{}
	for _, f := range Lint(out).Findings {
		f.Line = 0
		left[f] = true
	}
	var repaired []Finding
	for _, f := range before.Findings {
		g := f
		g.Line = 0
		if !left[g] {
			repaired = append(repaired, f)
		}
	}
	return out, repaired
}

func fixNode(n *Node, r release.Release, site Site) {
	test := site.Test != nil && *site.Test
	var inst *dss.Inst
	if n.Inst.Given() {
		inst = dss.ParseInst(n.Inst.Path, n.Inst.Text)
		inst.Mend(dss.Target{Release: r, TestBuild: test, Debug: site.Debug || test, Home: n.DSSHome})
	}
	if n.Postgres.Given() {
		fixPostgres(n, r, site, inst)
	}
	if inst != nil {
		fixRunMode(inst, n, r)
		n.Inst.Text = inst.String()
	}
	n.Init = fixInit(n.Init)
}

// fixPostgres fixes postgresql.conf. Content that does not belong there is moved to pg_hba.conf or
// to the node's run mode.
func fixPostgres(n *Node, r release.Release, site Site, inst *dss.Inst) {
	var rules []conf.HBARule
	var kept strings.Builder
	whole := conf.Parse(n.Postgres.Path, n.Postgres.Text)
	wrong := map[int]bool{}
	for _, err := range joined(whole.Err()) {
		if syntax, ok := err.(*conf.SyntaxError); ok {
			wrong[syntax.Line] = true
		}
	}
	line := 0
	for text := range strings.Lines(n.Postgres.Text) {
		line++
		if wrong[line] && isHBALine(text) {
			rule, _, _ := conf.ParseHBARule(text)
			rules = append(rules, rule)
			text = "# moved to pg_hba.conf: " + text
		}
		kept.WriteString(text)
	}
	f := conf.Parse(n.Postgres.Path, kept.String())
	fixDual(n, f, r)
	init := parseInit(n.Init).settings(r)
	fixSettings(f, init, r, site, inst)
	n.Postgres.Text = f.String()
	if len(rules) == 0 {
		return
	}
	if !n.HBA.Given() {
		n.HBA = File{Path: strings.TrimSuffix(n.Postgres.Path, "postgresql.conf") + "pg_hba.conf", Text: defaultHBA}
	}
	if text, err := SetRules(n.HBA.Path, n.HBA.Text, rules); err == nil {
		n.HBA.Text = text
	}
}

// joined returns the individual errors of an [errors.Join].
func joined(err error) []error {
	if many, ok := err.(interface{ Unwrap() []error }); ok {
		return many.Unwrap()
	}
	if err == nil {
		return nil
	}
	return []error{err}
}

// fixDual replaces cluster_run_mode with the equivalent setting of the release.
func fixDual(n *Node, f *conf.File, r release.Release) {
	s, ok := f.Get("cluster_run_mode")
	if !ok || conf.Known("cluster_run_mode").Has(r) {
		return
	}
	if r.Can(release.RunModeFlag) && (s.Value == runPrimary || s.Value == runStandby) && (n.RunMode == "" || n.RunMode == RunModeNone) {
		n.RunMode = s.Value
	}
	if _, shared := f.Get("xlog_file_path"); !shared {
		return
	}
	// A shared WAL file implies replication by the storage array, which is dorado mode. Releases that
	// support a WAL volume group use that group and do not need the file.
	name, value := dms.ParamDisasterMode, string(Dorado)
	if !conf.Known(name).Has(r) {
		name, value = "ss_enable_dorado", "on"
	}
	if _, set := f.Get(name); !set && conf.Known(name).Has(r) && f.Set(name, value) == nil && hasLogGroup(r) {
		for _, gone := range []string{"xlog_file_path", "xlog_lock_file_path", "xlog_file_size"} {
			f.Unset(gone)
		}
	}
}

// fixSettings fixes parameters that have only one valid value.
func fixSettings(f *conf.File, init dms.Settings, r release.Release, site Site, inst *dss.Inst) {
	var names []string
	for s := range f.Settings() {
		if is, _ := s.IsInclude(); !is && !site.hasDebugParam(s.Name, r) {
			names = append(names, s.Name)
		}
	}
	for _, name := range names {
		known := conf.Known(name)
		if !known.Has(r) && (known != 0 || strings.HasPrefix(strings.ToLower(name), "ss_")) {
			f.Unset(name)
		}
	}
	value := func(name string) string {
		if s, ok := f.Get(name); ok {
			return s.Value
		}
		return init[name]
	}
	on := func(name string) bool { v, ok := boolOf(value(name)); return ok && v }
	if inst == nil && !on(dms.ParamEnableDSS) && !on(dms.ParamEnableDMS) {
		return
	}
	set := func(name, want string) {
		if conf.Known(name).Has(r) && value(name) != want {
			_ = f.Set(name, want) // if the value cannot be written, Lint keeps reporting the problem
		}
	}
	set(dms.ParamEnableDSS, "on")
	set(dms.ParamEnableDMS, "on")
	if !on("enable_segment") {
		set("enable_segment", "on")
	}
	if v, ok := boolOf(value("enable_double_write")); !ok || v {
		set("enable_double_write", "off")
	}
	if value("temp_tablespaces") != "" {
		f.Unset("temp_tablespaces")
	}
	if id, ok := init[dms.ParamInstanceID]; ok {
		set(dms.ParamInstanceID, id)
	} else if value(dms.ParamInstanceID) == "" && inst != nil {
		if id, err := inst.InstanceID(); err == nil {
			set(dms.ParamInstanceID, strconv.Itoa(id))
		}
	}
	fixInst(value, inst, r, set)
}

// fixInst makes the database's parameters consistent with dss_inst.ini.
func fixInst(value func(string) string, inst *dss.Inst, r release.Release, set func(string, string)) {
	if inst == nil {
		return
	}
	if p, err := inst.Socket(); err == nil {
		if _, explicit := inst.Get("LSNR_PATH"); explicit && len(p) <= dss.MaxSocketPath {
			set(dms.ParamSocket, "UDS:"+p)
		}
	}
	if value(dms.ParamDisasterMode) != string(Dorado) || !dss.ParamReleases("XLOG_VG_ID").Has(r) {
		return
	}
	if _, ok := inst.Get("XLOG_VG_ID"); !ok {
		_ = inst.Set("XLOG_VG_ID", "1") // make the default explicit
	}
}

// fixRunMode makes the DSS run mode match that of the databases.
func fixRunMode(inst *dss.Inst, n *Node, r release.Release) {
	const name = "CLUSTER_RUN_MODE"
	s, _ := conf.Parse(n.Postgres.Path, n.Postgres.Text).Get(dms.ParamDisasterMode)
	if s.Value != string(Dorado) || n.RunMode != runPrimary && n.RunMode != runStandby || !dss.ParamReleases(name).Has(r) {
		return
	}
	if v, err := inst.Value(name, r); err == nil && v.Text() != n.RunMode {
		_ = inst.Set(name, n.RunMode)
	}
}

func boolOf(text string) (value, ok bool) {
	p, _ := conf.ParamByName("enable_double_write")
	v, err := p.Parse(text)
	return err == nil && v.Bool(), err == nil
}

// fixInit corrects a misspelled program name.
func fixInit(line string) string {
	words, err := splitWords(line)
	if err != nil || len(words) == 0 || strings.HasPrefix(words[0], "-") {
		return line
	}
	if like := alike(words[0]); like == "gs_initdb" {
		return like + strings.TrimPrefix(line, words[0])
	}
	return line
}

// fixCommands removes the options that the release's tools reject.
func fixCommands(site *Site, r release.Release) {
	bad := map[int]bool{}
	for _, f := range Lint(Input{Release: r, Sites: []Site{*site}}).Of(RuleCommands) {
		bad[f.Line-1] = true
	}
	started := map[string]bool{}
	for i, line := range site.Commands {
		words, err := splitWords(line)
		if err != nil || len(words) == 0 {
			continue
		}
		if bad[i] {
			words = fixWords(words, r, site, started)
			site.Commands[i] = quoteWords(words)
		}
		if dir, ok := (command{args: words}).flag("-D"); ok && (words[0] == "gaussdb" || len(words) > 1 && words[1] == "start") {
			started[dir] = true
		}
	}
}

func fixWords(words []string, r release.Release, site *Site, started map[string]bool) []string {
	if like := alike(words[0]); like != "" {
		words[0] = like
	}
	drop := func(flag string, withValue bool) {
		for i := 1; i < len(words); i++ {
			if words[i] == flag || strings.HasPrefix(words[i], flag+"=") {
				end := i + 1
				if withValue && words[i] == flag && end < len(words) {
					end++
				}
				words = slices.Delete(words, i, end)
				return
			}
		}
	}
	switch {
	case words[0] == "pg_controldata":
		drop("-I", true)
	case words[0] == "gs_ctl" && slices.Contains(words, "build"):
		drop("-g", true)
		for _, o := range []string{"--vgname", "--socketpath", "--enable-dss"} {
			drop(o, false) // these values come from postgresql.conf
		}
	case words[0] == "gs_ctl" && slices.Contains(words, "start"):
		words = fixStart(words, r, site, started)
	}
	return words
}

// fixStart rewrites a start command so that each node is started once, in its cluster's mode.
func fixStart(words []string, r release.Release, site *Site, started map[string]bool) []string {
	c := command{args: words}
	dir, _ := c.flag("-D")
	if started[dir] {
		for _, n := range site.Nodes {
			if n.DataDir != "" && !started[n.DataDir] {
				dir = n.DataDir
				words[slices.Index(words, "-D")+1] = dir
				break
			}
		}
	}
	for _, n := range site.Nodes {
		if n.DataDir == dir && (n.RunMode == runPrimary || n.RunMode == runStandby) && r.Can(release.RunModeFlag) {
			return []string{"gaussdb", "-D", dir, "-z", n.RunMode}
		}
	}
	if i := slices.Index(words, "-M"); i > 0 && r.Can(release.RunModeFlag) {
		words = slices.Delete(words, i, min(i+2, len(words)))
	}
	return words
}

func quoteWords(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		if strings.ContainsAny(w, " \t'\"") {
			w = strconv.Quote(w)
		}
		quoted[i] = w
	}
	return strings.Join(quoted, " ")
}
