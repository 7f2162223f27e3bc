// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/internal/message/problem"
)

// ErrInvalid indicates an invalid configuration. Every [Problem], and every error that contains a
// list of problems, matches it with errors.Is.
var ErrInvalid = errors.New("dss: invalid configuration")

// Reason identifies the kind of a problem. Its text form, such as "duplicate-key", is stable and
// intended for programs.
type Reason uint8

// Problems with a file.
const (
	ReasonFileSize     Reason = iota + 1 // the file is larger than 64 KiB
	ReasonLineLength                     // a line of 2 KiB or more
	ReasonNoEquals                       // a line of dss_inst.ini without '='
	ReasonNoKey                          // '=' without a name before it
	ReasonUnknownKey                     // no such parameter in the release
	ReasonRenamedKey                     // the parameter has a different name in the release
	ReasonDebugKey                       // the parameter is supported only by debug builds
	ReasonDuplicateKey                   // a parameter is set twice
	ReasonInclude                        // an included file is unreadable, has its own include, or is included twice
	ReasonNoDSS                          // this package has no DSS parameter definitions for the release

	// Invalid values in dss_inst.ini.
	ReasonValueLength  // a value is 1024 bytes or longer
	ReasonBadCharacter // a control character
	ReasonNotNumber    // the value is not a decimal number
	ReasonRange        // a number outside the parameter's range
	ReasonBadSize      // not a number with an optional suffix K, M, G, T, P or E
	ReasonBadBool      // not TRUE or FALSE
	ReasonBadValue     // not one of the parameter's allowed values
	ReasonLetterCase   // an allowed value in the wrong case
	ReasonBadMode      // not octal digits
	ReasonBadPath      // a path that the server refuses
	ReasonRelativePath // a path that is not absolute
	ReasonPathLength   // a path is too long for the server's buffer
	ReasonBadPair      // an entry is not in the form device=value

	// Combinations of parameters in one file.
	ReasonSelfNotListed // INST_ID is not in DSS_NODES_LIST
	ReasonWaterMarks    // VG_SPACE_USAGE_LWM above VG_SPACE_USAGE_HWM
	ReasonDetectDays    // SSL_PERIOD_DETECTION above SSL_CERT_NOTIFY_TIME
	ReasonMultipath     // LINUX_MULTIBUS without MPATHPERSIST_DSS_PATH
	ReasonNoCM          // no cluster manager library is set, so multiple instances cannot elect a master
	ReasonSimulation    // DSS_CM_SO_NAME=simulation, which only test builds support
	ReasonSocketPath    // LSNR_PATH differs from DSS_HOME, but tools assume that they are equal
	ReasonIncomplete    // only some of the SSL parameters are set

	// DSS_NODES_LIST.
	ReasonNoNodes       // the list is empty
	ReasonNodeSyntax    // an entry is not id:ip:port
	ReasonBlank         // a space in the list
	ReasonEmptyEntry    // the list has a leading, trailing or doubled comma
	ReasonNodeID        // an id that is not a number below 64
	ReasonBadIP         // not an IPv4 address
	ReasonPort          // a port outside 1024..65535
	ReasonDuplicateNode // a duplicate ID; the later entry wins
	ReasonAddressClash  // two instances with the same address and port
	ReasonNodeGap       // ids are not 0..n-1: the list cannot be changed while the server runs
	ReasonNodeOrder     // IDs are not in ascending order

	// dss_vg_conf.ini.
	ReasonNoColon       // a line without ':'
	ReasonNoName        // a line lacks the group name or the volume path
	ReasonNameLength    // a name that would be truncated
	ReasonBadName       // a name with characters that are invalid in paths
	ReasonDuplicateVG   // a duplicate name, ignoring case
	ReasonDuplicatePath // a duplicate volume
	ReasonTooManyVGs    // more than 65 volume groups
	ReasonNoVGs         // no volume group at all
	ReasonXlogVG        // XLOG_VG_ID names no volume group

	// Conflicts between the instances of a cluster.
	ReasonNoSettings   // an instance has no settings file to compare with the others
	ReasonSameID       // two instances have the same INST_ID
	ReasonNodeUnseen   // an instance is in the node list, but its files were not provided
	ReasonNotListed    // an instance is missing from another instance's list
	ReasonNodesDiffer  // the node lists of the instances have different entries
	ReasonTextDiffers  // the lists are equivalent but formatted differently
	ReasonParamDiffers // a parameter that must be equal on all instances differs
	ReasonParamUnlike  // a parameter that should be equal on all instances differs
	ReasonVGsDiffer    // dss_vg_conf.ini differs in content or order
	ReasonSharedPath   // two instances on one machine use the same directory
	ReasonShmKey       // two instances on one machine use the same shared memory
	ReasonDiskMode     // STORAGE_MODE=DISK with instances on several machines
	ReasonLockPath     // STORAGE_MODE=DISK with several lock directories
	ReasonSSLDiffers   // only some instances use SSL

	// Rejected changes to a running server.
	ReasonReadOnly    // setcfg cannot change the parameter
	ReasonFewerNodes  // instances cannot be removed from DSS_NODES_LIST at run time
	ReasonOnlyDefault // setcfg accepts only one value
	numReasons
)

// reasons holds each reason's code and text, and whether it is a warning. With a warning the server
// starts and works, but probably not as intended.
var reasons = [numReasons]struct {
	code, text string
	warning    bool
}{
	ReasonFileSize:      {"file-size", "the file is longer than 64 KiB", false},
	ReasonLineLength:    {"line-length", "the line has 2048 bytes or more", false},
	ReasonNoEquals:      {"no-equals", "want NAME = value", false},
	ReasonNoKey:         {"no-key", "no name before '='", false},
	ReasonUnknownKey:    {"unknown-key", "no such parameter; the server does not start", false},
	ReasonRenamedKey:    {"renamed-key", "has a different name in this release", false},
	ReasonDebugKey:      {"debug-key", "supported only by debug builds; other builds do not start", true},
	ReasonDuplicateKey:  {"duplicate-key", "set twice; the server does not start", false},
	ReasonInclude:       {"include", "included file", false},
	ReasonNoDSS:         {"no-dss", "no DSS is known for this release", false},
	ReasonValueLength:   {"value-length", "the value has 1024 bytes or more", false},
	ReasonBadCharacter:  {"bad-character", "control character in the value", false},
	ReasonNotNumber:     {"not-a-number", "must be decimal digits", false},
	ReasonRange:         {"out-of-range", "out of range", false},
	ReasonBadSize:       {"bad-size", "must be a number, with or without K, M, G, T, P or E", false},
	ReasonBadBool:       {"bad-bool", "must be TRUE or FALSE", false},
	ReasonBadValue:      {"bad-value", "not one of the allowed values", false},
	ReasonLetterCase:    {"letter-case", "the value is case-sensitive", false},
	ReasonBadMode:       {"bad-mode", "must be permissions in octal digits", false},
	ReasonBadPath:       {"bad-path", "the server does not accept this path", false},
	ReasonRelativePath:  {"relative-path", "must be absolute, because tools do not run in the server's directory", true},
	ReasonPathLength:    {"path-length", "the path is too long", false},
	ReasonBadPair:       {"bad-pair", "want device=value", false},
	ReasonSelfNotListed: {"self-not-listed", "DSS_NODES_LIST has no entry for INST_ID", false},
	ReasonWaterMarks:    {"water-marks", "the low water mark is above the high one", false},
	ReasonDetectDays:    {"detect-days", "SSL_PERIOD_DETECTION is above SSL_CERT_NOTIFY_TIME", false},
	ReasonMultipath:     {"multipath", "LINUX_MULTIBUS needs MPATHPERSIST_DSS_PATH", false},
	ReasonNoCM:          {"no-cm", "several instances need DSS_CM_SO_NAME: without it none becomes master", false},
	ReasonSimulation:    {"simulation", "only test builds support the simulated CM", false},
	ReasonSocketPath:    {"socket-path", "tools look for the socket in DSS_HOME", true},
	ReasonIncomplete:    {"incomplete-ssl", "certificate, key and CA must be set together", false},
	ReasonNoNodes:       {"no-nodes", "the list is empty", false},
	ReasonNodeSyntax:    {"node-syntax", "want id:ip:port", false},
	ReasonBlank:         {"blank", "spaces are not allowed in the list", false},
	ReasonEmptyEntry:    {"empty-entry", "empty entry between commas", false},
	ReasonNodeID:        {"node-id", "must be a number from 0 to 63", false},
	ReasonBadIP:         {"bad-ip", "must be an IPv4 address", false},
	ReasonPort:          {"port-range", "port must be from 1024 to 65535", false},
	ReasonDuplicateNode: {"duplicate-node", "duplicate id; the server uses the last entry", false},
	ReasonAddressClash:  {"address-clash", "another instance has this address and port", false},
	ReasonNodeGap:       {"node-gap", "ids are not 0 to n-1: the list cannot be changed while servers run", true},
	ReasonNodeOrder:     {"node-order", "ids are not in order", true},
	ReasonNoColon:       {"no-colon", "want name:path", false},
	ReasonNoName:        {"no-name", "name and path must not be empty", false},
	ReasonNameLength:    {"name-length", "the name exceeds 63 bytes; the server truncates it", false},
	ReasonBadName:       {"bad-name", "names may contain only letters, digits, '_', '.' and '-'", false},
	ReasonDuplicateVG:   {"duplicate-vg", "duplicate name (names are compared ignoring case)", false},
	ReasonDuplicatePath: {"duplicate-path", "duplicate volume", false},
	ReasonTooManyVGs:    {"too-many-vgs", "at most 65 volume groups", false},
	ReasonNoVGs:         {"no-vgs", "no volume group", false},
	ReasonXlogVG:        {"xlog-vg", "XLOG_VG_ID does not match any volume group (groups are numbered from 0)", false},
	ReasonNoSettings:    {"no-settings", "nothing to compare", false},
	ReasonSameID:        {"same-id", "another instance has the same INST_ID", false},
	ReasonNodeUnseen:    {"node-unseen", "instance is listed, but its files were not provided", true},
	ReasonNotListed:     {"not-listed", "missing from the list of another instance", false},
	ReasonNodesDiffer:   {"nodes-differ", "differs from another instance's list", false},
	ReasonTextDiffers:   {"text-differs", "equivalent to another instance's value, but formatted differently", true},
	ReasonParamDiffers:  {"parameter-differs", "must be equal on all instances", false},
	ReasonParamUnlike:   {"parameter-unlike", "should be equal on all instances", true},
	ReasonVGsDiffer:     {"vgs-differ", "dss_vg_conf.ini must be the same, in the same order, on all instances", false},
	ReasonSharedPath:    {"shared-path", "another instance on this machine uses this directory", false},
	ReasonShmKey:        {"shm-key", "another instance on this machine uses this shared memory", false},
	ReasonDiskMode:      {"disk-mode", "the lock of STORAGE_MODE=DISK works on one machine only", false},
	ReasonLockPath:      {"lock-path", "STORAGE_MODE=DISK needs one lock directory for all instances", false},
	ReasonSSLDiffers:    {"ssl-differs", "only some instances use SSL", false},
	ReasonReadOnly:      {"read-only", "setcfg cannot change it; the server must be restarted", false},
	ReasonFewerNodes:    {"fewer-nodes", "a running server does not accept a shorter list", false},
	ReasonOnlyDefault:   {"only-zero", "setcfg accepts 0 only", false},
}

// String returns the code of the reason, for example "duplicate-key".
func (r Reason) String() string {
	if r > 0 && r < numReasons {
		return reasons[r].code
	}
	return fmt.Sprintf("Reason(%d)", uint8(r))
}

// MarshalText implements [encoding.TextMarshaler] by returning the reason's code.
func (r Reason) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

func (r Reason) text() string {
	if r > 0 && r < numReasons {
		return reasons[r].text
	}
	return "unknown reason"
}

// IsWarning reports whether servers start and work despite the problem.
func (r Reason) IsWarning() bool { return r > 0 && r < numReasons && reasons[r].warning }

// Problem is one error in a file, a value or a cluster. It is comparable.
type Problem struct {
	Reason Reason
	Node   string // the affected instance of a cluster; empty for a standalone file
	File   string // the affected file; empty if the value did not come from a file
	Line   int    // starting at 1; 0 if no line is affected
	Key    string // the parameter or volume group; empty if the whole file is affected
	Text   string // the offending text; never a secret
	Offset int    // zero-based byte offset of Text in the value; -1 if not applicable
	Detail string // the expected or conflicting value; may be empty
}

// Error returns the location, description and reason code of the problem.
func (p Problem) Error() string {
	place := problem.If(p.Line > 0, "line "+strconv.Itoa(p.Line))
	if p.File != "" {
		place = p.File + problem.If(p.Line > 0, ":"+strconv.Itoa(p.Line))
	}
	return problem.Text(p.Reason, p.Reason.text(), p.Detail,
		problem.If(p.Node != "", "instance "+p.Node), place, p.Key, problem.If(p.Offset >= 0, "offset "+strconv.Itoa(p.Offset)),
		problem.If(p.Text != "", quoteShort(p.Text)))
}

// quoteShort quotes s, truncated to fit in a log line.
func quoteShort(s string) string { return problem.Quote(s, 96) }

// Is makes every Problem match [ErrInvalid].
func (p Problem) Is(target error) bool { return target == ErrInvalid }

// Problems is a list of problems in a stable order. Problems on a single line come first, sorted by
// line number. They are followed by problems that involve several lines, and then by those that
// involve several instances. As an error it matches [ErrInvalid], and [errors.As] finds the first
// [Problem].
//
// An error variable that holds an empty list is not nil. Use [Problems.Err] to convert the list to
// an error.
type Problems []Problem

// Error lists all problems.
func (ps Problems) Error() string { return problem.Join(ErrInvalid, ps) }

// Is makes a non-empty list match [ErrInvalid].
func (ps Problems) Is(target error) bool { return target == ErrInvalid && len(ps) > 0 }

// Unwrap returns the individual problems.
func (ps Problems) Unwrap() []error { return problem.Errors(ps) }

// Err returns ps as an error, or nil if ps is empty. Warnings are included; use ps.Fatal().Err()
// for only the problems that prevent a server from working.
func (ps Problems) Err() error {
	if len(ps) == 0 {
		return nil
	}
	return ps
}

// Has reports whether a problem with this reason is among ps.
func (ps Problems) Has(r Reason) bool {
	return slices.ContainsFunc(ps, func(p Problem) bool { return p.Reason == r })
}

// Fatal returns the problems that are not warnings.
func (ps Problems) Fatal() Problems {
	var fatal Problems
	for _, p := range ps {
		if !p.Reason.IsWarning() {
			fatal = append(fatal, p)
		}
	}
	return fatal
}
