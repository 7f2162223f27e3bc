// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/dss"
)

// The scripts that [Look] runs. Each output line has a name and a value. The value is
// Base64-encoded because files and paths may contain any bytes.
const (
	toolsScript = `say() { printf '%s ' "$1"; base64 | tr -d '\n'; echo; }
word() { printf '%s' "$2" | say "$1"; }
`
	machineScript = `word clock "$(date +%s.%N)"
while [ $# -gt 1 ]; do
	if [ -z "$2" ] || [ ! -e "$2" ]; then :
	elif [ -f "$2" ] && [ -r "$2" ]; then say "$1" <"$2"
	else word unreadable "$2"; fi
	if [ "$1" = simulation ] && [ -e "$2" ]; then
		if [ -w "$2" ]; then word writable yes; else word writable no; fi
	fi
	shift 2
done
word user "$(id -un)"
word zone "$(date '+%Z %z')"
[ ! -r /proc/net/fib_trie ] || say addresses </proc/net/fib_trie
[ ! -r /proc/sys/net/ipv4/ip_local_port_range ] || say ports </proc/sys/net/ipv4/ip_local_port_range
if command -v dsscmd >/dev/null; then dsscmd -v 2>/dev/null | say build; fi
if [ -n "${LD_LIBRARY_PATH:-}" ]; then
	{
		IFS=:
		for d in $LD_LIBRARY_PATH; do ls -1 "$d" 2>/dev/null || :; done
		PATH=$PATH:/sbin:/usr/sbin ldconfig -p 2>/dev/null | sed -n 's/.* => //p'
	} | say libraries
fi
`
	// The file that holds a disk's identifier depends on the driver. The size is always reported in
	// 512-byte sectors, regardless of the disk's sector size.
	volumesScript = `case $(stat -L -f -c %T -- "$1" 2>/dev/null) in
nfs*|smb*|cifs|afs|ceph|lustre|gpfs|ocfs2|gfs*|9p|v9fs) word network "$1" ;;
esac
shift
for v; do
	word volume "$v"
	[ -e "$v" ] || continue
	word owner "$(stat -L -c %U -- "$v")"
	if [ -b "$v" ]; then
		s=/sys/dev/block/$((0x$(stat -L -c %t -- "$v"))):$((0x$(stat -L -c %T -- "$v")))
		word sectors "$(cat "$s/size")"
		part=$(cat "$s/partition" 2>/dev/null) || part=
		[ -z "$part" ] || s=$s/..
		word identity "$(cat "$s/device/wwid" "$s/wwid" "$s/dm/uuid" "$s/serial" 2>/dev/null | head -n 1)"
		word part "$part"
		for d in "$s" "$s"/slaves/*; do
			if [ -e "$d/device/scsi_disk" ]; then word scsi yes; break; fi
		done
	else
		word size "$(stat -L -c %s -- "$v")"
		word identity "file $(stat -L -c %i -- "$v") of $(stat -L -f -c %i -- "$v")"
	fi
	if [ -r "$v" ]; then dd if="$v" bs=512 count=1 2>/dev/null | say header; fi
done
`
)

// item is one line of a script's output.
type item struct{ name, value string }

type answer []item

var errAnswer = errors.New("respool: incomplete or malformed output from the machine")

func readAnswer(text []byte) (answer, error) {
	var a answer
	for line := range strings.Lines(string(text)) {
		name, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		decoded, err := base64.StdEncoding.DecodeString(value)
		if !ok || err != nil {
			return nil, fmt.Errorf("%w: %s", errAnswer, quoteShort(strings.TrimSpace(line)))
		}
		a = append(a, item{name, string(decoded)})
	}
	return a, nil
}

// files fills in the node's files that were not already provided.
func (a answer) files(n *Node) error {
	var errs []error
	places := map[string]struct {
		file *File
		path string
	}{
		"inst": {&n.Inst, dssFile(n, "dss_inst.ini")}, "vgs": {&n.VGs, dssFile(n, "dss_vg_conf.ini")},
		"postgres": {&n.Postgres, dataFile(n, "postgresql.conf")}, "hba": {&n.HBA, dataFile(n, "pg_hba.conf")},
		"simulation": {&n.Simulation, n.Env["CM_CONFIG_PATH"]},
	}
	for _, i := range a {
		if to, ok := places[i.name]; ok && !to.file.Given() {
			*to.file = File{to.path, i.value}
		}
		switch {
		case i.name == "unreadable":
			errs = append(errs, fmt.Errorf("%s cannot be read", i.value))
		case i.name == "opts" && n.RunMode == "":
			words, _ := splitWords(i.value)
			n.RunMode = RunModeNone
			if mode, ok := (command{args: words}).flag("-z"); ok {
				n.RunMode = mode
			}
		}
	}
	return errors.Join(errs...)
}

// machine parses the facts about the machine as a whole.
func (a answer) machine(f *Facts) error {
	var errs []error
	for _, i := range a {
		value := strings.TrimSpace(i.value)
		var err error
		switch i.name {
		case "clock":
			f.Clock, err = readClock(value)
		case "user":
			f.User = value
		case "zone":
			f.Zone = value
		case "addresses":
			f.Addresses = localAddresses(value)
		case "ports":
			_, err = fmt.Sscan(value, &f.Ephemeral[0], &f.Ephemeral[1])
		case "writable":
			yes := value == "yes"
			f.Writable = &yes
		case "libraries":
			f.Libraries = strings.Fields(value)
		case "build":
			var build dss.Build
			if build, err = dss.ParseBuild(i.value); err == nil {
				f.DSSTest = &build.Test
			}
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", i.name, err))
		}
	}
	return errors.Join(errs...)
}

// readClock parses a Unix time in seconds. The text has a fractional part if the machine's date
// command supports one.
func readClock(text string) (time.Time, error) {
	whole, part, _ := strings.Cut(text, ".")
	seconds, err := strconv.ParseInt(whole, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("%w: %s", errAnswer, quoteShort(text))
	}
	nanos, err := strconv.ParseUint(part, 10, 32)
	if err != nil || len(part) != 9 {
		nanos = 0
	}
	return time.Unix(seconds, int64(nanos)), nil
}

// clock computes what the machine's clock showed when the inspection began. The clock was read at
// some point between sending the request and receiving the answer.
func (f *Facts) clock(began, sent, answered time.Time) {
	if f.Clock.IsZero() {
		return
	}
	half := answered.Sub(sent) / 2
	f.Clock = f.Clock.Add(-(sent.Sub(began) + half))
	f.Drift = half + time.Second/2 // allow 0.5s of harmless skew; date(1) may print only whole seconds
}

// localAddresses parses /proc/net/fib_trie, in which each local address is followed by the line
// "/32 host LOCAL".
func localAddresses(text string) []netip.Addr {
	var all []netip.Addr
	var last string
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) == 2 && words[0] == "|--" {
			last = words[1]
		}
		if strings.Join(words, " ") == "/32 host LOCAL" {
			if a, err := netip.ParseAddr(last); err == nil && !slices.Contains(all, a) {
				all = append(all, a)
			}
		}
	}
	return all
}

// volumes parses the output of volumesScript, which prints a line for each volume followed by its
// properties.
func (a answer) volumes(f *Facts) error {
	f.Volumes, f.Network = map[string]Volume{}, nil
	var errs []error
	name := ""
	for _, i := range a {
		v := f.Volumes[name]
		var err error
		switch i.name {
		case "network":
			f.Network = append(f.Network, i.value)
			continue
		case "volume":
			name, v = i.value, Volume{}
		case "owner":
			v.Exists, v.Owner = true, i.value
		case "sectors":
			v.Block = true
			v.Size, err = strconv.ParseInt(i.value, 10, 64)
			v.Size *= 512
		case "size":
			v.Size, err = strconv.ParseInt(i.value, 10, 64)
		case "identity":
			v.Identity = identityOf(i.value)
		case "part":
			if v.Identity != "" && i.value != "" {
				v.Identity += " partition " + i.value
			}
		case "scsi":
			v.Reserves = true
		case "header":
			v.Group = groupOf([]byte(i.value))
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("size of %s: %w", name, err))
		}
		f.Volumes[name] = v
	}
	return errors.Join(errs...)
}

// identityOf normalizes a disk's identity so that it is the same whether a machine sees the disk
// directly (naa.6...) or through multipath (mpath-36...).
func identityOf(text string) string {
	text = strings.ToLower(strings.TrimSpace(text))
	return strings.TrimPrefix(strings.TrimPrefix(text, "naa."), "mpath-3")
}

// groupOf returns the group name in a DSS volume header, or "" if there is none (DSS 178d719,
// dss_volume_header_t).
func groupOf(header []byte) string {
	if len(header) < 512 || binary.LittleEndian.Uint32(header[140:]) != 0x5f3759df {
		return ""
	}
	switch binary.LittleEndian.Uint32(header[4:]) {
	case 0x12345678, 0x12345679:
		name, _, _ := strings.Cut(string(header[76:140]), "\x00")
		return name
	}
	return ""
}
