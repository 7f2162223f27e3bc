// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"errors"
	"path/filepath"
)

// Home is the configuration of one instance: the two files in the cfg directory of its DSS_HOME.
type Home struct {
	Dir  string // DSS_HOME; may be empty if the files were not read from a DSS_HOME
	Inst *Inst
	VGs  *VGs
}

// InstPath returns the path of dss_inst.ini below a DSS_HOME.
func InstPath(home string) string { return filepath.Join(home, "cfg", "dss_inst.ini") }

// VGsPath returns the path of dss_vg_conf.ini below a DSS_HOME.
func VGsPath(home string) string { return filepath.Join(home, "cfg", "dss_vg_conf.ini") }

// OpenHome reads dss_inst.ini and dss_vg_conf.ini from a DSS_HOME. If both fail, their errors are
// joined.
func OpenHome(dir string) (Home, error) {
	inst, err := OpenInst(InstPath(dir))
	vgs, err2 := OpenVGs(VGsPath(dir))
	if err := errors.Join(err, err2); err != nil {
		return Home{}, err
	}
	return Home{dir, inst, vgs}, nil
}

// Lint reports the problems in dss_inst.ini and dss_vg_conf.ini, and any conflicts between the two
// files. If t.Home is empty, h.Dir is used.
func (h Home) Lint(t Target) Problems {
	if t.Home == "" {
		t.Home = h.Dir
	}
	var found Problems
	if h.Inst != nil {
		found = append(found, h.Inst.Lint(t)...)
	}
	if h.VGs != nil {
		found = append(found, h.VGs.Lint()...)
	}
	if h.Inst != nil && h.VGs != nil {
		found = append(found, h.xlogVG(t)...)
	}
	return found
}

// xlogVG checks that XLOG_VG_ID refers to a volume group. The parameter matters only if the WAL
// volume is replicated to another cluster. Its default is 1 even if there is only one volume group.
func (h Home) xlogVG(t Target) Problems {
	r := reader{h.Inst, t.Release}
	id, s, ok := r.value(nameXlogVG)
	mode, _, ok2 := r.value("CLUSTER_RUN_MODE")
	n := len(h.VGs.Groups())
	if !ok || !ok2 || int(id.Int()) < n || s.Line == 0 && mode.Text() != "cluster_standby" {
		return nil
	}
	return Problems{{Reason: ReasonXlogVG, File: s.File, Line: s.Line, Key: nameXlogVG, Text: id.String(), Offset: -1,
		Detail: itoa(n) + " volume groups in " + h.VGs.name}}
}
