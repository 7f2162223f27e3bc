// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"
)

// Fact is a name and its value: one row of [InfoQuery], or one member of the library's JSON.
type Fact struct{ Name, Value string }

// Info is the library's report on an instance's current reform, or on its last completed one
// (dms_info_reform in dms_info.c). Every instance provides it.
//
// The fields after Progress are meaningful only if HasReform is true.
type Info struct {
	Instance  int
	Role      Role     // RoleReformer on the instance that leads reforms; RolePartner on all others, even non-members
	Current   bool     // true for the current reform; false for the last completed one
	InProcess bool     // a reform is in progress; set only if the Current field is true
	Progress  Progress // the progress of the reform

	Start     time.Time // start time on the server's clock; parsed as UTC because the report has no time zone
	Type      ReformType
	FullClean bool
	Promote   int           // instance that becomes primary in a switchover, -1 otherwise
	Demote    int           // ID of the former primary instance, or -1 if there is none
	LastStep  Step          // the step before the current one
	Step      Step          // the current or most recent step
	NextStep  Step          // StepNone after the last step
	InStep    time.Duration // time spent in the step; set only if the Current field is true
	DDL       bool          // DDL is allowed
	Files     bool          // files may be created and dropped

	Reached    InstanceSet // instances that responded to the reformer through the message service (MES)
	Connected  InstanceSet // instances with an open connection
	Stable     InstanceSet // members before the reform, from the control file
	Online     InstanceSet // running instances, according to CM
	Reconnect  InstanceSet // connections to open
	Disconnect InstanceSet // connections to close
	Clean      InstanceSet // instances whose entries in the directory are dropped
	Recovery   InstanceSet // instances whose log is replayed
	In         InstanceSet // instances that had the status "in"
	Rebuild    InstanceSet // instances that rebuild the directory
	Withdraw   InstanceSet // instances whose lost transactions are taken over
	Rollback   InstanceSet // instances whose lost transactions are rolled back

	Extra []Fact // facts with an unknown name or an unrecognized value, in their original order
}

// HasReform reports whether the report describes a reform.
func (i Info) HasReform() bool { return !i.Start.IsZero() }

// infoTime is the library's time format.
const infoTime = "2006-01-02 15:04:05.000"

// infoField reads and writes one field.
type infoField struct {
	name string
	set  func(*Info, string) error
	get  func(*Info) (value string, there bool)
}

// part reports whether a fact is present in a given Info.
type part func(*Info) bool

func always(*Info) bool      { return true }
func inCurrent(i *Info) bool { return i.Current }
func inReform(i *Info) bool  { return i.HasReform() }
func inPromote(i *Info) bool { return i.HasReform() && i.Promote >= 0 }
func inDemote(i *Info) bool  { return i.HasReform() && i.Demote >= 0 }
func inStep(i *Info) bool    { return i.HasReform() && (i.Current || i.InStep != 0) }
func field[T any](name string, when part, at func(*Info) *T, parse func(string) (T, error), format func(T) string) infoField {
	return infoField{name, func(i *Info, s string) error {
		v, err := parse(s)
		if err == nil {
			*at(i) = v
		}
		return err
	}, func(i *Info) (string, bool) { return format(*at(i)), when(i) }}
}

func mapField(name string, at func(*Info) *InstanceSet) infoField {
	return field(name, inReform, at, ParseBitmap, func(s InstanceSet) string { return strconv.FormatUint(uint64(s), 10) })
}

func stepField(name string, at func(*Info) *Step) infoField {
	return field(name, inReform, at, func(s string) (Step, error) { return Step(s), nil }, func(s Step) string { return string(s) })
}

func boolInfoField(name string, when part, yes, no string, at func(*Info) *bool) infoField {
	return field(name, when, at, func(s string) (bool, error) {
		if s != yes && s != no {
			return false, fmt.Errorf("%w: want %s or %s", ErrFormat, yes, no)
		}
		return s == yes, nil
	}, func(v bool) string {
		if v {
			return yes
		}
		return no
	})
}

func upper[T interface{ MarshalText() ([]byte, error) }](v T) string {
	text, _ := v.MarshalText() // an invalid value yields empty text
	return string(bytes.ToUpper(text))
}

const (
	factType    = "REFORM_TYPE"
	factElapsed = "CURR_STEP_ELASPED(us)" // the library's own spelling
)

// hasType reports whether Type holds the reform type. An unknown type is kept in Extra instead.
func hasType(i *Info) bool {
	return i.HasReform() && !slices.ContainsFunc(i.Extra, func(f Fact) bool { return f.Name == factType })
}

// infoFields returns the facts in the library's order.
func infoFields() []infoField {
	return []infoField{
		field("INSTANCE_ID", always, func(i *Info) *int { return &i.Instance }, parseInt, strconv.Itoa),
		field("DMS_ROLE", always, func(i *Info) *Role { return &i.Role }, ParseRole, upper[Role]),
		boolInfoField("PROC_STATUS", inCurrent, "RUNNING", "FINISHED", func(i *Info) *bool { return &i.InProcess }),
		field("REFORM_STATUS", always, func(i *Info) *Progress { return &i.Progress }, ParseProgress, upper[Progress]),
		field("START_TIME", inReform, func(i *Info) *time.Time { return &i.Start },
			parseInfoTime, func(t time.Time) string { return t.Format(infoTime) }),
		field(factType, hasType, func(i *Info) *ReformType { return &i.Type }, ParseReformType, ReformType.library),
		boolInfoField("FULL_CLEAN", inReform, "TRUE", "FALSE", func(i *Info) *bool { return &i.FullClean }),
		field("PROMOTE_ID", inPromote, func(i *Info) *int { return &i.Promote }, parseInt, strconv.Itoa),
		field("DEMOTE_ID", inDemote, func(i *Info) *int { return &i.Demote }, parseInt, strconv.Itoa),
		stepField("LAST_STEP", func(i *Info) *Step { return &i.LastStep }),
		stepField("CURR_STEP", func(i *Info) *Step { return &i.Step }),
		stepField("NEXT_STEP", func(i *Info) *Step { return &i.NextStep }),
		field(factElapsed, inStep, func(i *Info) *time.Duration { return &i.InStep }, parseMicroseconds,
			func(d time.Duration) string { return strconv.FormatInt(d.Microseconds(), 10) }),
		boolInfoField("DDL_ENABLE", inReform, "TRUE", "FALSE", func(i *Info) *bool { return &i.DDL }),
		boolInfoField("FILE_ENABLE", inReform, "TRUE", "FALSE", func(i *Info) *bool { return &i.Files }),
		mapField("BITMAP_MES", func(i *Info) *InstanceSet { return &i.Reached }),
		mapField("BITMAP_CONNECT", func(i *Info) *InstanceSet { return &i.Connected }),
		mapField("BITMAP_STABLE", func(i *Info) *InstanceSet { return &i.Stable }),
		mapField("BITMAP_ONLINE", func(i *Info) *InstanceSet { return &i.Online }),
		mapField("BITMAP_RECONNECT", func(i *Info) *InstanceSet { return &i.Reconnect }),
		mapField("BITMAP_DISCONNECT", func(i *Info) *InstanceSet { return &i.Disconnect }),
		mapField("BITMAP_CLEAN", func(i *Info) *InstanceSet { return &i.Clean }),
		mapField("BITMAP_RECOVERY", func(i *Info) *InstanceSet { return &i.Recovery }),
		mapField("BITMAP_IN", func(i *Info) *InstanceSet { return &i.In }),
		mapField("BITMAP_REBUILD", func(i *Info) *InstanceSet { return &i.Rebuild }),
		mapField("BITMAP_WITHDRAW", func(i *Info) *InstanceSet { return &i.Withdraw }),
		mapField("BITMAP_ROLLBACK", func(i *Info) *InstanceSet { return &i.Rollback }),
	}
}

func parseInfoTime(s string) (time.Time, error) {
	t, err := time.Parse(infoTime, s)
	if err != nil || t.Year() < 1 || t.IsZero() || t.Format(infoTime) != s {
		return time.Time{}, fmt.Errorf("%w: want a time in the format %s", ErrFormat, infoTime)
	}
	return t, nil
}

func parseMicroseconds(s string) (time.Duration, error) {
	n, err := strconv.ParseUint(s, 10, 63)
	if err != nil || n > uint64(1<<63-1)/1000 {
		return 0, fmt.Errorf("%w: want a number of microseconds", ErrFormat)
	}
	return time.Duration(n) * time.Microsecond, nil
}

// ParseInfo builds an Info from facts, which are identified by name and may be in any order.
// Unknown facts and unknown reform types are kept in Extra. It returns an error that wraps
// [ErrFormat] if a fact is duplicated or malformed, or if a fact that every version reports is
// missing.
func ParseInfo(facts []Fact) (Info, error) {
	i := Info{Promote: -1, Demote: -1}
	fields := infoFields()
	seen := map[string]bool{}
	for _, f := range facts {
		at := slices.IndexFunc(fields, func(x infoField) bool { return x.name == f.Name })
		if seen[f.Name] && at >= 0 {
			return Info{}, fmt.Errorf("%w: reform info: %s appears twice", ErrFormat, f.Name)
		}
		seen[f.Name] = true
		if at < 0 {
			i.Extra = append(i.Extra, f)
			continue
		}
		err := fields[at].set(&i, f.Value)
		if err != nil && f.Name == factType {
			i.Extra = append(i.Extra, f)
		} else if err != nil {
			return Info{}, fmt.Errorf("%w: reform info: %s: %s: %w", ErrFormat, f.Name, quoteShort(f.Value), err)
		}
	}
	i.Current = seen["PROC_STATUS"]
	for _, name := range [...]string{"INSTANCE_ID", "DMS_ROLE", "REFORM_STATUS"} {
		if !seen[name] {
			return Info{}, fmt.Errorf("%w: reform info: %s is missing", ErrFormat, name)
		}
	}
	return i, nil
}

// ParseInfoJSON parses the JSON that the library's dms_info writes. An uninitialized library writes
// empty output, for which ParseInfoJSON returns an error that wraps [ErrFormat].
func ParseInfoJSON(text []byte) (Info, error) {
	facts, err := parseFacts(text)
	if err != nil {
		return Info{}, fmt.Errorf("%w: reform info: %w", ErrFormat, err)
	}
	return ParseInfo(facts)
}

// parseFacts parses an object whose values are all strings, preserving their order.
func parseFacts(text []byte) ([]Fact, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return nil, errors.Join(errors.New("want a JSON object"), err)
	}
	var facts []Fact
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return nil, err
		}
		value, err := d.Token()
		if err != nil {
			return nil, err
		}
		s, ok := value.(string)
		if !ok {
			return nil, fmt.Errorf("%v: the value must be a string", name)
		}
		facts = append(facts, Fact{fmt.Sprint(name), s})
	}
	if _, err := d.Token(); err != nil {
		return nil, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("unexpected text after the object")
	}
	return facts, nil
}

// Facts returns the facts in the library's order, followed by Extra.
func (i Info) Facts() []Fact {
	var facts []Fact
	for _, f := range infoFields() {
		if value, there := f.get(&i); there {
			facts = append(facts, Fact{f.name, value})
		}
	}
	return append(facts, i.Extra...)
}

// MarshalJSON implements [json.Marshaler] in the library's format.
func (i Info) MarshalJSON() ([]byte, error) {
	b := []byte{'{'}
	for n, f := range i.Facts() {
		if n > 0 {
			b = append(b, ',')
		}
		name, err1 := json.Marshal(f.Name)
		value, err2 := json.Marshal(f.Value)
		if err := errors.Join(err1, err2); err != nil {
			return nil, fmt.Errorf("dms: cannot marshal reform info: %w", err)
		}
		b = append(append(append(b, name...), ':'), value...)
	}
	return append(b, '}'), nil
}

// UnmarshalJSON implements [json.Unmarshaler] with [ParseInfoJSON]. On an error
// i is unchanged.
func (i *Info) UnmarshalJSON(text []byte) error {
	got, err := ParseInfoJSON(text)
	if err != nil {
		return err
	}
	*i = got
	return nil
}
