// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"fmt"
	"strings"
)

// stage is how far one database has been upgraded. The transaction that runs the scripts records it in the
// comment of pg_class, so it stays true after a crash, after a failover, and in a copy of a template.
type stage int

const (
	untouched stage = iota
	prepared
	converted
)

const commentQuery = "SELECT description FROM pg_description WHERE classoid = 1259 AND objoid = 1259 AND objsubid = 0"

func (s Span) comment(at stage) string {
	return [...]string{
		untouched: fmt.Sprintf("catalog version %d", s.From),
		prepared:  fmt.Sprintf("catalog version %d, prepared for %d", s.From, s.To),
		converted: fmt.Sprintf("catalog version %d", s.To),
	}[at]
}

func (s Span) stageOf(comment string) stage {
	at := converted
	for at > untouched && comment != s.comment(at) {
		at--
	}
	return at
}

// route returns the kinds of script that an action runs in a database, and the resulting stage. Upgrade
// scripts expect that their rollback scripts have just run.
func route(a Action, at stage) (kinds []string, to stage) {
	switch {
	case a == Prepare && at == untouched:
		return []string{rollbackBefore, upgradeBefore}, prepared
	case a == Convert && at == untouched:
		return []string{rollbackBefore, upgradeBefore, rollbackAfter, upgradeAfter}, converted
	case a == Convert && at == prepared:
		return []string{rollbackAfter, upgradeAfter}, converted
	case a == Unconvert && at == converted:
		return []string{rollbackAfter}, prepared
	case a == Unprepare && at == converted:
		return []string{rollbackAfter, rollbackBefore}, untouched
	case a == Unprepare && at == prepared:
		return []string{rollbackBefore}, untouched
	}
	return nil, at
}

// userObjects lists what DROP ... CASCADE in a script could remove from the users' schemas. Built-in types and access methods
// have no recorded dependents, so an entry also changes if one of those disappears. Scripts may update extensions.
const userObjects = `SELECT concat(o.kind, ' ', n.nspname, '.', o.name) AS entry FROM (
	SELECT c.oid AS id, c.relnamespace AS space, 'relation'::text AS kind, concat(c.relname, ' (', a.total, ' columns)') AS name
	FROM pg_class c JOIN (SELECT attrelid, count(*) AS total FROM pg_attribute JOIN pg_type t ON t.oid = atttypid WHERE attnum > 0 GROUP BY attrelid) a ON a.attrelid = c.oid
	WHERE c.relam = 0 OR c.relam IN (SELECT oid FROM pg_am)
	UNION ALL SELECT oid, pronamespace, 'function', proname::text FROM pg_proc
	UNION ALL SELECT oid, typnamespace, 'type', typname::text FROM pg_type WHERE typtype = 'd'
	UNION ALL SELECT oid, connamespace, 'constraint', conname::text FROM pg_constraint
	UNION ALL SELECT c.oid, c.relnamespace, p.kind, c.relname::text FROM pg_class c JOIN (
		SELECT adrelid AS id, 'a default of'::text AS kind FROM pg_attrdef
		UNION ALL SELECT tgrelid, 'a trigger on' FROM pg_trigger
		UNION ALL SELECT ev_class, 'a rule on' FROM pg_rewrite WHERE rulename <> '_RETURN'
		UNION ALL SELECT polrelid, 'a policy on' FROM pg_rlspolicy) p ON p.id = c.oid
) o JOIN pg_namespace n ON n.oid = o.space
WHERE o.id >= 16384 AND (n.oid >= 16384 OR n.oid = 2200) AND NOT EXISTS (SELECT 1 FROM pg_depend d WHERE d.objid = o.id AND d.deptype = 'e')`

// start returns the first statement of the scripts' transaction. With a repeatable read, objects that other sessions drop
// meanwhile stay visible. Shared storage lacks that level, so there such a drop fails the final check, and the step must be repeated.
func start(sharedStorage bool) string {
	if sharedStorage {
		return "START TRANSACTION ISOLATION LEVEL READ COMMITTED READ WRITE;\n"
	}
	return "START TRANSACTION ISOLATION LEVEL REPEATABLE READ READ WRITE;\n"
}

// The timeout keeps clients from queuing behind a script that waits for a long transaction, and the role turns event triggers off.
const begin = `SET IsInplaceUpgrade = on;
SET session_replication_role = replica;
SET statement_timeout = 0;
SET lockwait_timeout = '20s';
SET synchronous_commit = on;
SET client_min_messages = error;
SELECT set_config(name, boot_val, true) FROM pg_settings WHERE name = 'd_format_behavior_compat_options';
SELECT length(set_config('gausskit.objects', coalesce(array_agg(entry)::text, '{}'), true)) FROM (` + userObjects + `) e;
`

const end = `SET search_path = pg_catalog;
DO $$ DECLARE lost text; BEGIN
	SELECT string_agg(entry, ', ') INTO lost FROM (SELECT unnest(current_setting('gausskit.objects')::text[]) AS entry EXCEPT ALL ` + userObjects + ` LIMIT 20) e;
	IF lost IS NOT NULL THEN
		RAISE EXCEPTION 'the scripts would drop or damage %; drop these objects or columns first, and create them again afterwards', lost;
	END IF;
END $$;
`

// A stored join lists all columns of its tables, and the new programs can give a catalog more columns. The old
// programs then cannot read a view that the rollback scripts have created, such as information_schema.columns
// after 6.0.2. The new programs therefore save the definitions, and the old ones create such views again.
const (
	saveViews = `DO $$ DECLARE v record; BEGIN
	FOR v IN SELECT ev_class FROM pg_rewrite WHERE rulename = '_RETURN' AND ev_class < 16384 AND ev_action::text LIKE '%:joinaliasvars (%' LOOP
		EXECUTE format('COMMENT ON RULE "_RETURN" ON %s IS %L', v.ev_class::regclass, pg_get_viewdef(v.ev_class));
	END LOOP;
END $$;
`
	restoreViews = `DO $$ DECLARE v record; BEGIN
	FOR v IN SELECT c.oid AS id, c.reloptions, d.description FROM pg_description d JOIN pg_rewrite r ON r.oid = d.objoid JOIN pg_class c ON c.oid = r.ev_class
		WHERE d.classoid = 'pg_rewrite'::regclass AND r.rulename = '_RETURN' AND c.oid < 16384 LOOP
		BEGIN
			PERFORM pg_get_viewdef(v.id);
		EXCEPTION WHEN OTHERS THEN
			EXECUTE format('CREATE OR REPLACE VIEW %s %s AS %s', v.id::regclass,
				CASE WHEN v.reloptions IS NULL THEN ' ' ELSE format('WITH (%s)', array_to_string(v.reloptions, ', ')) END, v.description);
		END;
		EXECUTE format('COMMENT ON RULE "_RETURN" ON %s IS NULL', v.id::regclass);
	END LOOP;
END $$;
`
)

// rebuildIndex follows the first scripts, as in gs_upgradectl, because this index can lack entries that the later scripts
// need (doUpgradeCatalog in OM). It blocks function lookups, so it has its own short transaction, which can be repeated.
const rebuildIndex = `SELECT '` + progressPrefix + `the rebuild of pg_proc_proname_args_nsp_new_index';
START TRANSACTION READ WRITE;
SET IsInplaceUpgrade = on;
SET session_replication_role = replica;
SET statement_timeout = 0;
SET lockwait_timeout = '20s';
SET synchronous_commit = on;
ALTER INDEX pg_catalog.pg_proc_proname_args_nsp_new_index REBUILD;
COMMIT;
`

// progressPrefix begins the lines of gsql's output that name the current script. After a block without
// a closing slash, gsql sends the rest of its input at once, and prints no more of them.
const progressPrefix = "gausskit:"

// transaction returns the input for gsql that follows [start]. The scripts use gsql's syntax.
func (s *Scripts) transaction(database string, kinds []string, to stage) []byte {
	var b strings.Builder
	b.WriteString(begin + restoreViews)
	for _, kind := range kinds {
		b.WriteString("SET search_path = pg_catalog;\n")
		for _, c := range s.of(database, kind) {
			fmt.Fprintf(&b, "SELECT '%s%s';\n%s\n;\n", progressPrefix, c.name, c.text)
		}
	}
	fmt.Fprintf(&b, "SELECT '%sthe final check';\n%s", progressPrefix, end)
	if kinds[len(kinds)-1] == rollbackAfter {
		b.WriteString(saveViews)
	}
	fmt.Fprintf(&b, "COMMENT ON TABLE pg_class IS '%s';\nCOMMIT;\n", s.comment(to))
	return []byte(b.String())
}
