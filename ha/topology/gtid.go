// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// GTIDSet is an immutable set of MySQL or MariaDB transactions. The zero value is the empty set.
//
// MariaDB reports only the last GTID of each domain and server (gtid_binlog_state). Such a GTID
// stands for all transactions of that domain and server up to its sequence number. A server that
// was restored from a backup does not know which servers wrote its older transactions. Those
// transactions are represented by a floor, which is written like "0-*-43"; see [GTIDSet.Floor].
type GTIDSet struct {
	ranges []gtidRange // sorted, disjoint and not adjacent
}

type gtidRange struct {
	source      string // "uuid", "uuid:tag", or MariaDB's "domain-server" or "domain-*"
	first, last uint64
}

// uuidLength is the length of a MySQL server UUID. MariaDB's "domain-server" identifiers are always
// shorter.
const uuidLength = 36

func (r gtidRange) mariaDB() bool { return len(r.source) < uuidLength }

// anyServer is the wildcard server ID in a floor such as "0-*-43"; see GTIDSet.Floor.
const anyServer = "*"

var (
	gtidUUID = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`) // read-only
	gtidTag  = regexp.MustCompile(`^[a-z_][a-z0-9_]{0,31}$`)                     // read-only
)

// ParseGTIDSet parses MySQL's form "uuid:1-20:25:tag:1,uuid2:1" or MariaDB's form "0-1-43,0-4-21".
func ParseGTIDSet(text string) (GTIDSet, error) {
	var ranges []gtidRange
	for part := range strings.SplitSeq(strings.ToLower(text), ",") {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}
		parse := parseMariaDBGTID
		if strings.Contains(part, ":") {
			parse = parseMySQLGTIDs
		}
		parsed, ok := parse(part)
		if !ok {
			return GTIDSet{}, fmt.Errorf("topology: invalid GTID %.80q", part)
		}
		ranges = append(ranges, parsed...)
	}
	return normalize(ranges), nil
}

func parseMariaDBGTID(text string) ([]gtidRange, bool) {
	fields := strings.Split(text, "-")
	if len(fields) != 3 {
		return nil, false
	}
	domain, errDomain := strconv.ParseUint(fields[0], 10, 32)
	sequence, errSequence := strconv.ParseUint(fields[2], 10, 64)
	if errDomain != nil || errSequence != nil {
		return nil, false
	}
	server := fields[1]
	if server != anyServer {
		id, err := strconv.ParseUint(server, 10, 32)
		if err != nil {
			return nil, false
		}
		server = strconv.FormatUint(id, 10)
	}
	if sequence == 0 {
		return nil, true
	}
	return []gtidRange{{fmt.Sprintf("%d-%s", domain, server), 1, sequence}}, true
}

func parseMySQLGTIDs(text string) ([]gtidRange, bool) {
	fields := strings.Split(text, ":")
	if !gtidUUID.MatchString(fields[0]) {
		return nil, false
	}
	var ranges []gtidRange
	source := fields[0]
	for _, field := range fields[1:] {
		if gtidTag.MatchString(field) {
			source = fields[0] + ":" + field
			continue
		}
		from, to, isRange := strings.Cut(field, "-")
		if !isRange {
			to = from
		}
		first, errFirst := strconv.ParseUint(from, 10, 63)
		last, errLast := strconv.ParseUint(to, 10, 63)
		if errFirst != nil || errLast != nil || first == 0 || last < first {
			return nil, false
		}
		ranges = append(ranges, gtidRange{source, first, last})
	}
	return ranges, true
}

func normalize(ranges []gtidRange) GTIDSet {
	slices.SortFunc(ranges, func(a, b gtidRange) int {
		return cmp.Or(strings.Compare(a.source, b.source), cmp.Compare(a.first, b.first))
	})
	var merged []gtidRange
	for _, r := range ranges {
		if n := len(merged) - 1; n >= 0 && merged[n].source == r.source && r.first-1 <= merged[n].last {
			merged[n].last = max(merged[n].last, r.last)
			continue
		}
		merged = append(merged, r)
	}
	return GTIDSet{merged}
}

// Empty reports whether the set has no transactions.
func (s GTIDSet) Empty() bool { return len(s.ranges) == 0 }

// Union returns the transactions that are in either set.
func (s GTIDSet) Union(other GTIDSet) GTIDSet {
	return normalize(slices.Concat(s.ranges, other.ranges))
}

// Contains reports whether s has every transaction in the other set.
func (s GTIDSet) Contains(other GTIDSet) bool { return other.Subtract(s).Empty() }

// Subtract returns the transactions of s that are not in the other set. For MariaDB it returns the
// GTIDs of s that the other set has not reached.
func (s GTIDSet) Subtract(other GTIDSet) GTIDSet {
	var rest []gtidRange
	cuts := other.ranges
next:
	for _, r := range s.ranges {
		if r.mariaDB() {
			if !other.covers(r) {
				rest = append(rest, r)
			}
			continue
		}
		for ; len(cuts) > 0; cuts = cuts[1:] {
			cut := cuts[0]
			if cut.source > r.source || (cut.source == r.source && cut.first > r.last) {
				break
			}
			if cut.source < r.source || cut.last < r.first {
				continue
			}
			if cut.first > r.first {
				rest = append(rest, gtidRange{r.source, r.first, cut.first - 1})
			}
			if cut.last >= r.last {
				continue next
			}
			r.first = cut.last + 1
		}
		rest = append(rest, r)
	}
	return GTIDSet{rest}
}

// covers reports whether s has reached a MariaDB GTID. A floor (see [GTIDSet.Floor]) is used only if
// s has no entry for the server that wrote the GTID.
func (s GTIDSet) covers(r gtidRange) bool {
	domain, server, _ := strings.Cut(r.source, "-")
	if server == anyServer {
		return s.sequence(domain) >= r.last
	}
	for _, source := range [2]string{r.source, domain + "-" + anyServer} {
		i, found := slices.BinarySearchFunc(s.ranges, source, func(r gtidRange, source string) int { return strings.Compare(r.source, source) })
		if found {
			return s.ranges[i].last >= r.last
		}
	}
	return false
}

// Floor returns a set with one wildcard entry, such as "0-*-43", for each MariaDB domain in s. The
// entry covers all transactions up to the domain's highest sequence number, regardless of which
// server wrote them.
func (s GTIDSet) Floor() GTIDSet {
	var floors []gtidRange
	for _, r := range s.ranges {
		if domain, _, _ := strings.Cut(r.source, "-"); r.mariaDB() {
			floors = append(floors, gtidRange{domain + "-" + anyServer, 1, r.last})
		}
	}
	return normalize(floors)
}

// WrittenBy reports whether all transactions of s originated on one server, which is given by its
// server_uuid or, for MariaDB, its server_id.
func (s GTIDSet) WrittenBy(server string) bool {
	return s.Without(server).Empty()
}

// Origins returns the servers on which the transactions of s originated, in the form that
// [GTIDSet.WrittenBy] takes.
func (s GTIDSet) Origins() []string {
	var origins []string
	for _, r := range s.ranges {
		origins = append(origins, r.origin())
	}
	slices.Sort(origins)
	return slices.Compact(origins)
}

// Without returns the transactions of s that did not originate on the given server.
func (s GTIDSet) Without(server string) GTIDSet {
	return GTIDSet{slices.DeleteFunc(slices.Clone(s.ranges), func(r gtidRange) bool { return r.origin() == server })}
}

func (r gtidRange) origin() string {
	origin, _, _ := strings.Cut(r.source, ":")
	if r.mariaDB() {
		_, origin, _ = strings.Cut(r.source, "-")
	}
	return origin
}

// Lacks returns how many transactions in the other set are missing from s. For MariaDB, the result
// is a lower bound: it is the difference between the sets' highest sequence numbers in each domain,
// because all servers in a domain share one sequence.
func (s GTIDSet) Lacks(other GTIDSet) uint64 {
	var count uint64
	counted := map[string]bool{}
	for _, r := range other.Subtract(s).ranges {
		if !r.mariaDB() {
			count += r.last - r.first + 1
			continue
		}
		if domain, _, _ := strings.Cut(r.source, "-"); !counted[domain] {
			counted[domain] = true
			has, wanted := s.sequence(domain), other.sequence(domain)
			count += max(wanted-min(has, wanted), 1)
		}
	}
	return count
}

// sequence returns the highest sequence number of a MariaDB domain.
func (s GTIDSet) sequence(domain string) (highest uint64) {
	for _, r := range s.ranges {
		if d, _, _ := strings.Cut(r.source, "-"); r.mariaDB() && d == domain {
			highest = max(highest, r.last)
		}
	}
	return highest
}

// String returns the set as the server prints it, without line breaks.
func (s GTIDSet) String() string {
	var text []byte
	previous := ""
	for _, r := range s.ranges {
		uuid, tag, _ := strings.Cut(r.source, ":")
		switch {
		case r.source == previous:
		case !r.mariaDB() && strings.HasPrefix(previous, uuid):
			text = append(text, ":"+tag...)
		case previous == "":
			text = append(text, r.source...)
		default:
			text = append(text, ","+r.source...)
		}
		previous = r.source
		switch {
		case r.mariaDB():
			text = fmt.Appendf(text, "-%d", r.last)
		case r.first == r.last:
			text = fmt.Appendf(text, ":%d", r.first)
		default:
			text = fmt.Appendf(text, ":%d-%d", r.first, r.last)
		}
	}
	return string(text)
}

// MarshalText returns the same text as String.
func (s GTIDSet) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText accepts the same forms as [ParseGTIDSet].
func (s *GTIDSet) UnmarshalText(text []byte) error {
	parsed, err := ParseGTIDSet(string(text))
	if err == nil {
		*s = parsed
	}
	return err
}
