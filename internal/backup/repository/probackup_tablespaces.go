// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// gs_probackup skips everything below pg_tblspc, because it expects a tablespace's subdirectory to have no node
// name (dir.cpp: check_in_tablespace). A tablespace with a relative location is copied as part of the data
// directory. Any other is copied only if it is among the external directories.

// relativeParent precedes the relative location in the path of such a tablespace.
const relativeParent = "/pg_location/"

// gaussTablespace is a tablespace of an openGauss server.
type gaussTablespace struct {
	oid      string
	location string // the target of its link
	files    string // the server's subdirectory, as a backup names it: relative if it is in the data directory
}

// findTablespace locates the files that a server with the given node name has in a tablespace.
func findTablespace(dataDir, oid, node string) (gaussTablespace, error) {
	link := filepath.Join(dataDir, "pg_tblspc", oid)
	location, err := os.Readlink(link)
	if err != nil {
		return gaussTablespace{}, err
	}
	// The tool has no quoting in its list of directories, its control file or its reader of the tablespace map.
	if !filepath.IsAbs(location) || strings.ContainsAny(location, ":'\\ \t\r\n") {
		return gaussTablespace{}, fmt.Errorf(
			"gs_probackup cannot restore the location %q; want an absolute path without colons, quotes, backslashes or white space", location)
	}
	entries, err := os.ReadDir(link)
	if err != nil {
		return gaussTablespace{}, err
	}
	own := slices.IndexFunc(entries, func(e os.DirEntry) bool {
		parts := strings.SplitN(e.Name(), "_", 4) // PG_9.2_<catalog version>_<node>
		return len(parts) == 4 && parts[0] == "PG" && parts[3] == node
	})
	if own < 0 {
		return gaussTablespace{}, fmt.Errorf("%s has no directory of the node %s; mount its volume", location, node)
	}
	t := gaussTablespace{oid: oid, location: filepath.Clean(location)}
	parent := t.location
	if relative := relativeLocation(parent); relative != "" && sameFile(link, filepath.Join(dataDir, relative)) {
		parent = relative
	}
	t.files = filepath.Join(parent, entries[own].Name())
	return t, nil
}

// relativeLocation returns the path that a tablespace has in the data directory if its location is relative, or "".
func relativeLocation(location string) string {
	at := strings.LastIndex(location, relativeParent)
	if at < 0 {
		return ""
	}
	return location[at+1:]
}

func sameFile(a, b string) bool {
	x, xerr := os.Stat(a)
	y, yerr := os.Stat(b)
	return xerr == nil && yerr == nil && os.SameFile(x, y)
}

// externalOptions returns the options that add the tablespaces outside the data directory to a backup. They name the
// server's subdirectories, because a location can also hold lost+found and the files of other instances.
func externalOptions(spaces []gaussTablespace) []string {
	var dirs []string
	for _, t := range spaces {
		if filepath.IsAbs(t.files) {
			dirs = append(dirs, t.files)
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	return []string{"--external-dirs=" + strings.Join(dirs, ":")}
}

// omittedTablespaces returns the locations for which a backup has no external directory.
func omittedTablespaces(locations, external []string) []string {
	return slices.DeleteFunc(slices.Clone(locations), func(location string) bool {
		return slices.ContainsFunc(external, func(dir string) bool { return engine.Within(location, dir) })
	})
}

// restoreFunctions are used by the result of restoreScript. The tool wants a location to be completely empty, which
// the root of a volume never is. It therefore gets a temporary location, and the link is replaced afterwards.
const restoreFunctions = `unused=$PGDATA/pg_tblspc.unused
location() { [ -z "${GAUSSKIT_TABLESPACE_DIR-}" ] || set -- "$1" "$GAUSSKIT_TABLESPACE_DIR/$1"; printf %s "$2"; }
prepare() {
	(umask 077; mkdir -p "$1") && [ -w "$1" ] || { echo "ERROR: cannot write to the tablespace directory $1; create it on every host, for the server's user"; exit 1; }
	for entry in "$1"/*; do
		case ${entry##*/} in
		'*' | ` + engine.LostFound + ` | ` + tablespace.AsidePrefix + `*) ;;
		*) echo "ERROR: the tablespace directory $1 is not empty"; exit 1 ;;
		esac
	done
}
`

// restoreScript returns a shell script that runs the tool's restore command, which is in its arguments. A tablespace with a
// relative location moves into the new data directory. An absolute one moves only for a verification. External
// directories that are not part of a tablespace are discarded.
func restoreScript(tablespaceMap string, external []string) string {
	var before, options, after string
	move := func(option, from, to string) {
		options += " " + option + "=" + quote.Shell(strings.ReplaceAll(from, "=", `\=`)) + "=" + to
	}
	targets := map[string]string{} // of the external directories
	for line := range strings.Lines(tablespaceMap) {
		oid, location, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if strings.HasPrefix(location, "+") { // on shared storage, it keeps its path in the volume group
			continue
		}
		target := `"$(location ` + quote.Shell(oid) + " " + quote.Shell(location) + `)"`
		outside := false
		for _, dir := range external {
			if engine.Within(location, dir) {
				targets[dir] = target + quote.Shell(strings.TrimPrefix(dir, filepath.Clean(location)))
				outside = true
			}
		}
		if !outside {
			move("--tablespace-mapping", location, `"$PGDATA"/`+quote.Shell(relativeLocation(location)))
			continue
		}
		move("--tablespace-mapping", location, `"$unused"/`+quote.Shell(oid))
		before += "prepare " + target + "\n"
		after += "ln -sfn " + target + ` "$PGDATA"/pg_tblspc/` + quote.Shell(oid) + "\n"
	}
	for i, dir := range external {
		if targets[dir] == "" {
			targets[dir] = fmt.Sprintf(`"$unused"/external%d`, i)
		}
		move("--external-mapping", dir, targets[dir])
	}
	const tool = `"$0" "$@" -D "$PGDATA"`
	switch {
	case len(external) > 0:
		return "set -e\n" + restoreFunctions + before + tool + options + "\n" + after + `rm -rf "$unused"; sync "$PGDATA/pg_tblspc"`
	case options != "":
		return "exec " + tool + options + " --external-mapping=/none=/none --skip-external-dirs" // the tool moves a tablespace only with these
	}
	return "exec " + tool
}
