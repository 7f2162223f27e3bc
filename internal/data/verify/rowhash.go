// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"
	"strings"
)

// hashExpressions hash a value of a built-in type with a seed. They are several times faster than the
// conversion to text that other types need.
var hashExpressions = map[string]string{
	"boolean":                     "hashint4extended(%s::int4, %d)",
	"smallint":                    "hashint2extended(%s, %d)",
	"integer":                     "hashint4extended(%s, %d)",
	"bigint":                      "hashint4extended(%[2]d, %[1]s # %[2]d)", // hashint8 would fold the value to 32 bits
	"oid":                         "hashoidextended(%s, %d)",
	"real":                        "hashfloat4extended(%s, %d)",
	"double precision":            "hashfloat8extended(%s, %d)",
	"text":                        `hashtextextended(%s COLLATE "C", %d)`,
	"character varying":           `hashtextextended(%s COLLATE "C", %d)`,
	"character":                   `hashbpcharextended(%s COLLATE "C", %d)`,
	"uuid":                        "uuid_hash_extended(%s, %d)",
	"jsonb":                       "jsonb_hash_extended(%s, %d)",
	"timestamp without time zone": "timestamp_hash_extended(%s, %d)",
	"timestamp with time zone":    "hash_array_extended(ARRAY[%s], %d)",
	"date":                        "hash_array_extended(ARRAY[%s], %d)",
	"bytea":                       "hash_array_extended(ARRAY[%s], %d)",
	"numeric":                     "hash_array_extended(ARRAY[numeric_send(%s)], %d)", // hash_numeric ignores the sign
}

// textHash calls the type's output function. A cast to text could run a user's function instead.
const textHash = `hashtextextended(format('%%L', %s) COLLATE "C", %d)`

// rowHash returns an SQL expression for a 64-bit hash of the position and the stored columns of row t.
// Evaluating it reads every value, including those in the TOAST table.
func (s *session) rowHash(ctx context.Context, r *relation) (string, error) {
	rows, err := s.queryCatalog(ctx, "attributes", `SELECT quote_ident(attname), atttypid::regtype, attnum FROM pg_attribute
WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped AND attgenerated <> 'v' ORDER BY attnum`, r.OID)
	if err != nil {
		return "", err
	}
	terms := []string{"0"}
	for _, v := range rows {
		expression, ok := hashExpressions[v[1]]
		if !ok {
			expression = textHash
		}
		terms = append(terms, "coalesce("+fmt.Sprintf(expression, "t."+v[0], v.int(2))+", 0)")
	}
	if len(terms) > 1 {
		terms = terms[1:]
	}
	if !r.plain {
		return strings.Join(terms, " # "), nil
	}
	return "hashtidextended(t.ctid, " + strings.Join(terms, " # ") + ")", nil
}
