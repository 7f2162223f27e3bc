-- One line for each system object of an openGauss database: its kind, its name and its definition.
SELECT concat('relation ', c.oid::regclass, ' ', relkind, relpersistence) FROM pg_class c WHERE c.oid < 16384 AND relnamespace <> 99
UNION ALL SELECT concat('columns ', attrelid::regclass, ' ', md5(string_agg(concat(attname, ' ', atttypid::regtype), ',' ORDER BY attnum)))
	FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE c.oid < 16384 AND relnamespace <> 99 AND attnum > 0 AND NOT attisdropped GROUP BY attrelid
UNION ALL SELECT concat('view ', oid::regclass, ' ', md5(pg_get_viewdef(oid))) FROM pg_class WHERE oid < 16384 AND relkind = 'v'
UNION ALL SELECT concat('function ', nspname, '.', proname, ' ', md5(concat(oidvectortypes(proargtypes), prorettype::regtype, proisstrict, provolatile, regexp_replace(prosrc, '\s', '', 'g'))))
	FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE p.oid < 16384
UNION ALL SELECT concat('type ', typname, ' ', typtype, typlen, typinput) FROM pg_type WHERE oid < 16384 AND typnamespace <> 99
UNION ALL SELECT concat('operator ', oid::regoperator, ' ', oprcode) FROM pg_operator WHERE oid < 16384
UNION ALL SELECT concat('cast ', castsource::regtype, ' ', casttarget::regtype, ' ', castfunc::regprocedure, castcontext) FROM pg_cast
UNION ALL SELECT concat('aggregate ', aggfnoid::oid::regprocedure, ' ', aggtransfn, aggfinalfn) FROM pg_aggregate
UNION ALL SELECT concat('collation ', collname, ' ', collencoding) FROM pg_collation
UNION ALL SELECT concat('conversion ', conname, ' ', conproc) FROM pg_conversion
UNION ALL SELECT concat('class ', amname, '.', opcname, ' ', opcintype::regtype) FROM pg_opclass JOIN pg_am a ON a.oid = opcmethod
UNION ALL SELECT concat('member ', opfname, ' ', amopstrategy, amopopr::regoperator) FROM pg_amop JOIN pg_opfamily f ON f.oid = amopfamily
UNION ALL SELECT concat('support ', opfname, ' ', amprocnum, amproc) FROM pg_amproc JOIN pg_opfamily f ON f.oid = amprocfamily
UNION ALL SELECT concat('schema ', nspname) FROM pg_namespace WHERE oid < 16384 AND nspname <> 'gausskit' -- the default schema of the managers' user
UNION ALL SELECT concat('extension ', extname, ' ', extversion) FROM pg_extension
