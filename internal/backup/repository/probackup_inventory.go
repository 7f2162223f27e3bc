// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/host/command"
)

// inventory lists the files that the catalogs of an openGauss server require.
type inventory struct {
	tablespaces []gaussTablespace
	databases   []gaussDatabase
}

type gaussDatabase struct {
	oid, name string
	home      string // the OID of its default tablespace
	version   string // of its row in pg_database
	listed    bool   // files includes its relations
	files     []string
}

// The OIDs of the built-in tablespaces.
const defaultTablespace, globalTablespace = "1663", "1664"

const (
	tablespacesQuery = `SELECT oid, current_setting('pgxc_node_name') FROM pg_tablespace WHERE oid NOT IN (1663, 1664) ORDER BY oid`
	databasesQuery   = `SELECT oid, dattablespace, datallowconn::int, encode(textsend(datname::text), 'hex'), xmin FROM pg_database ORDER BY oid`
	// relationsQuery returns the tablespace and the first file of each permanent relation and partition that has storage. Relations in
	// segment storage (relbucket) share the files 1 to 5, of which only the first always exists.
	relationsQuery = `SELECT DISTINCT space, CASE coalesce(relbucket, 0) WHEN 0 THEN node ELSE 1 END FROM (
	SELECT reltablespace AS space, pg_relation_filenode(oid)::bigint AS node, relbucket FROM pg_class
	WHERE relkind IN ('r', 'i', 'I', 't', 'm', 'S', 'L') AND relpersistence = 'p' AND parttype = 'n'
	UNION ALL
	SELECT p.reltablespace, p.relfilenode::bigint, c.relbucket
	FROM pg_partition p LEFT JOIN pg_partition parent ON parent.oid = p.parentid JOIN pg_class c ON c.oid = coalesce(parent.parentid, p.parentid)
	WHERE p.parttype IN ('p', 's', 'x') AND c.relpersistence = 'p' AND c.relkind <> 'f' AND p.indisusable
) files WHERE node <> 0`
)

// query runs a statement in a database of the local server, and returns the rows, which must have the given number of columns.
func (p probackup) query(ctx context.Context, database, statement string, columns int) (rows [][]string, err error) {
	name := pgformat.Pair("dbname", database)
	// The owner of a database can set its search path.
	args := []string{
		"-h", p.SocketDir, "-p", strconv.Itoa(p.Port), "-U", p.Superuser, "-d", name,
		"-X", "-A", "-t", "-q", "-c", "SET search_path = pg_catalog; " + statement,
	}
	out, err := p.run(ctx, shortTimeout, command.Cmd{Path: filepath.Join(p.BinDir, "gsql"), Args: args, Env: []string{withoutTimeouts(0)}})
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(out)) {
		row := strings.Split(strings.TrimSuffix(line, "\n"), "|")
		if len(row) != columns {
			return nil, fmt.Errorf("gsql printed %q; want %d columns", line, columns)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// takeInventory reads the catalogs. A database that cannot be queried gets a warning, and only its directory is
// listed. Otherwise its owner could prevent all backups.
func (p probackup) takeInventory(ctx context.Context, warnings io.Writer) (v inventory, err error) {
	tablespaces, err := p.query(ctx, "postgres", tablespacesQuery, 2)
	if err != nil {
		return v, fmt.Errorf("cannot list the tablespaces: %w", err)
	}
	for _, row := range tablespaces {
		t, err := p.locateTablespace(row[0], row[1])
		if err != nil {
			return v, fmt.Errorf("cannot back up the tablespace with OID %s: %w", row[0], err)
		}
		v.tablespaces = append(v.tablespaces, t)
	}
	databases, err := p.query(ctx, "postgres", databasesQuery, 5)
	if err != nil {
		return v, fmt.Errorf("cannot list the databases: %w", err)
	}
	filesQuery, always := p.fileLayout()
	for _, row := range databases {
		name, err := hex.DecodeString(row[3])
		if err != nil {
			return v, fmt.Errorf("cannot list the databases: %w", err)
		}
		db := gaussDatabase{oid: row[0], home: row[1], version: row[4], name: string(name)}
		var relations [][]string
		if acceptsConnections := row[2] == "1"; acceptsConnections {
			relations, err = p.query(ctx, db.name, filesQuery, 2)
			db.listed = err == nil
		}
		if err != nil {
			fmt.Fprintf(warnings, "warning: cannot list the relations of the database %q, so the backup is not compared with them: %v\n", db.name, err)
		}
		db.files = v.paths(db, append(relations, []string{db.home, always}))
		v.databases = append(v.databases, db)
	}
	return v, context.Cause(ctx)
}

// paths returns the paths that a backup has for a database's files, each of which is a tablespace and a name. It omits
// those in a tablespace that was created after the inventory began.
func (v inventory) paths(db gaussDatabase, files [][]string) (paths []string) {
	dirs := map[string]string{defaultTablespace: "base/" + db.oid, globalTablespace: "global"}
	for _, t := range v.tablespaces {
		dirs[t.oid] = t.files + "/" + db.oid
	}
	dirs["0"] = dirs[db.home]
	for _, file := range files {
		if dir := dirs[file[0]]; dir != "" {
			paths = append(paths, dir+"/"+file[1])
		}
	}
	return paths
}

// databasesField separates the digest of the databases from the rest of a backup's note.
const databasesField = "-databases."

// digest returns a value that changes when a database is created or moved, even if it is moved back.
//
// Those commands copy files without logging their pages, so change tracking misses them. An incremental backup would keep
// such a file as its parent has it: partly copied, or from before the move (data.cpp: backup_data_file).
func (v inventory) digest() string {
	sum := sha256.New()
	for _, db := range v.databases {
		fmt.Fprintln(sum, db.oid, db.home, db.version)
	}
	return hex.EncodeToString(sum.Sum(nil)[:8])
}

// lacking returns the files of the inventory that are not in a backup, with the names of their databases.
func (v inventory) lacking(backup map[string]bool) map[string]string {
	missing := map[string]string{}
	for _, db := range v.databases {
		for _, path := range db.files {
			if !backup[path] && !backup[path+"_compress"] {
				missing[path] = db.name
			}
		}
	}
	return missing
}

// parseFileList returns the paths in a backup's backup_content.control. Those in external directories are absolute.
func parseFileList(text string, external []string) (map[string]bool, error) {
	paths := map[string]bool{}
	for line := range strings.Lines(text) {
		var file struct {
			Path     string `json:"path"`
			External int    `json:"external_dir_num,string"`
		}
		// The tool does not escape names, but those of relations need no escapes.
		if json.Unmarshal([]byte(line), &file) != nil {
			continue
		}
		switch {
		case file.External < 0 || file.External > len(external):
			return nil, fmt.Errorf("%s is in the external directory %d, but the backup has %d", file.Path, file.External, len(external))
		case file.External > 0:
			paths[filepath.Join(external[file.External-1], file.Path)] = true
		default:
			paths[file.Path] = true
		}
	}
	return paths, nil
}

// checkComplete returns an error if a backup lacks a tablespace, or a file that the catalogs required both before
// and after it. The WAL has the files that were created meanwhile.
func (p probackup) checkComplete(ctx context.Context, archive string, b Backup, before inventory) error {
	if b.Omitted != "" {
		return errors.New("it lacks the tablespace in " + b.Omitted)
	}
	databases, err := p.query(ctx, "postgres", databasesQuery, 5)
	if err != nil {
		return fmt.Errorf("cannot list the databases: %w", err)
	}
	if name := before.moved(databases); name != "" {
		return fmt.Errorf("the database %q was moved to another tablespace meanwhile, and a restore would lose it", name)
	}
	list, err := p.shell(ctx, shortTimeout, `cat "$1"`, p.path("backups", archive, b.Label, "backup_content.control"))
	if err != nil {
		return err
	}
	files, err := parseFileList(string(list), filepath.SplitList(b.external))
	if err != nil {
		return err
	}
	suspects := before.lacking(files)
	if len(suspects) == 0 {
		return nil
	}
	after, err := p.takeInventory(ctx, io.Discard)
	if err != nil {
		return err
	}
	still := after.lacking(files)
	var missing []string
	for path, database := range suspects {
		if _, required := still[path]; required || after.unlisted(database) {
			missing = append(missing, fmt.Sprintf("%s of the database %q", path, database))
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("it lacks %d of the files that the catalogs list, such as %s; if the server lacks them too, gausskit verify names the relations",
		len(missing), slices.Min(missing))
}

// moved returns the name of a database that has another tablespace in a later result of databasesQuery, or "".
func (v inventory) moved(later [][]string) string {
	homes := map[string]string{}
	for _, row := range later {
		homes[row[0]] = row[1]
	}
	for _, db := range v.databases {
		if home, exists := homes[db.oid]; exists && home != db.home {
			return db.name
		}
	}
	return ""
}

// unlisted reports whether a database exists, but its relations are unknown.
func (v inventory) unlisted(name string) bool {
	return slices.ContainsFunc(v.databases, func(db gaussDatabase) bool { return db.name == name && !db.listed })
}
