// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package startcheck

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// Conflict is a combination of values that the server refuses.
type Conflict struct {
	Name    string // the parameter to change
	Problem string
	Value   string // a value of that parameter that resolves the conflict
}

// Error describes the conflict and its fix.
func (c Conflict) Error() string {
	return fmt.Sprintf("%s: %s, so the server would not start; set it to %s", c.Name, c.Problem, c.Value)
}

// Values are the settings of a server.
type Values struct {
	Settings conf.Settings
	// Complete means that a missing parameter has its built-in default. Otherwise its value is unknown,
	// because the file that gs_initdb writes overrides many defaults.
	Complete bool
}

// unlisted describes the parameters that conf.ParamByName lacks.
var unlisted = map[string]conf.Param{ // read-only
	"sysadmin_reserved_connections": {Kind: conf.KindInt, Default: "3", Max: 262143},
	"password_min_length":           {Kind: conf.KindInt, Default: "8", Min: 6, Max: 999},
	"password_max_length":           {Kind: conf.KindInt, Default: "32", Min: 6, Max: 999},
	"cstore_buffers":                {Kind: conf.KindInt, Default: "131072", Unit: conf.UnitKB, Min: 16384, Max: 1073741823},
	"enable_memory_limit":           {Kind: conf.KindBool, Default: "on"},
}

// Get returns the value of a parameter. ok is false if it is unknown or invalid.
func (v Values) Get(name string) (value conf.Value, ok bool) {
	p, listed := conf.ParamByName(name)
	if !listed {
		p = unlisted[name]
	}
	text, set := v.Settings[name]
	if !set {
		text = p.Default
	}
	value, err := p.Parse(text)
	if err != nil || (!set && !v.Complete) {
		return conf.Value{}, false
	}
	return value, true
}

// Conflicts returns at most one conflict for each parameter.
func (v Values) Conflicts() []Conflict {
	var found []Conflict
	checks := []func() (Conflict, bool){v.connections, v.walLevel, v.receiverBuffer, v.disasterRedo, v.onDemandRedo, v.passwordLength, v.sharedWAL}
	for _, check := range checks {
		if c, ok := check(); ok {
			found = append(found, c)
		}
	}
	return found
}

func (v Values) connections() (Conflict, bool) {
	const forClients = 100
	limit, known := v.Get("max_connections")
	name := "max_wal_senders"
	part, _ := v.Get(name)
	if reserved, _ := v.Get("sysadmin_reserved_connections"); reserved.Int() > part.Int() {
		name, part = "sysadmin_reserved_connections", reserved
	}
	c := Conflict{"max_connections", fmt.Sprintf("%s is not above %s, which is %s", limit, name, part), fmt.Sprint(part.Int() + forClients)}
	return c, known && part.Int() >= limit.Int()
}

func (v Values) walLevel() (Conflict, bool) {
	level, _ := v.Get("wal_level")
	needs := map[string][]string{"minimal": {"hot_standby", "archive_mode", "max_wal_senders"}, "archive": {"hot_standby"}}
	for _, name := range needs[level.Text()] {
		if value, _ := v.Get(name); value.Int() > 0 {
			return Conflict{"wal_level", fmt.Sprintf("%s is too low for %s = %s", level, name, value), "hot_standby"}, true
		}
	}
	return Conflict{}, false
}

func (v Values) usesExtremeRTO() bool {
	workers, _ := v.Get("recovery_parse_workers")
	return workers.Int() > 1
}

func (v Values) receiverBuffer() (Conflict, bool) {
	size, known := v.Get("wal_receiver_buffer_size")
	c := Conflict{"wal_receiver_buffer_size", size.String() + " is below the 32MB that recovery_parse_workers above 1 needs", "64MB"}
	return c, known && v.usesExtremeRTO() && size.Bytes() < 32<<20
}

func (v Values) disasterRedo() (Conflict, bool) {
	mode, _ := v.Get("stream_cluster_run_mode")
	reads, _ := v.Get("hot_standby")
	c := Conflict{"recovery_parse_workers", "a standby cluster does not support extreme RTO with hot_standby", "1"}
	return c, mode.Text() == "cluster_standby" && reads.Bool() && v.usesExtremeRTO()
}

func (v Values) onDemandRedo() (Conflict, bool) {
	dms, known := v.Get("ss_enable_dms")
	for _, name := range []string{"ss_enable_ondemand_realtime_build", "ss_enable_ondemand_recovery"} {
		if value, _ := v.Get(name); value.Bool() {
			return Conflict{name, "on needs shared storage, but ss_enable_dms is off", "off"}, known && !dms.Bool()
		}
	}
	return Conflict{}, false
}

func (v Values) passwordLength() (Conflict, bool) {
	least, _ := v.Get("password_min_length")
	most, known := v.Get("password_max_length")
	c := Conflict{"password_max_length", fmt.Sprintf("%s is below password_min_length, which is %s", most, least), least.String()}
	return c, known && least.Int() > most.Int()
}

func (v Values) sharedWAL() (Conflict, bool) {
	segment := int64(16 << 20)
	if dss, _ := v.Get("ss_enable_dss"); dss.Bool() {
		segment = 1 << 30
	}
	size, _ := v.Get("xlog_file_size")
	c := Conflict{"xlog_file_size", fmt.Sprintf("%s is not a multiple of the WAL segment size, %d", size, segment),
		fmt.Sprint((size.Int()/segment + 1) * segment)}
	return c, v.Settings["xlog_file_path"] != "" && size.Int()%segment != 0
}
