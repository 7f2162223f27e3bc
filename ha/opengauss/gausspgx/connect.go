// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
)

// ParseConfig is like pgx.ParseConfig, but also supports openGauss. connString is a URL or a
// keyword/value string, as in libpq. To select a member by role, list several hosts and set
// target_session_attrs to primary, read-write, standby, prefer-standby and so on. For options that
// a connection string cannot express, use pgx.ParseConfig followed by Configure. The URL scheme
// must be postgres, postgresql, opengauss or gaussdb. ParseConfig rejects a string in which part of
// the password could be mistaken for a host, user, database or parameter.
//
// Errors never include the connection string, because a malformed one may contain a password
// anywhere.
func ParseConfig(connString string) (*pgx.ConnConfig, error) {
	connString, err := parseURL(connString)
	if err != nil {
		return nil, err
	}
	cfg, err := pgx.ParseConfig(connString)
	if err != nil {
		return nil, parseError(err)
	}
	if err := checkParts(&cfg.Config); err != nil {
		return nil, err
	}
	if err := Configure(&cfg.Config, Options{}); err != nil {
		return nil, err
	}
	return cfg, nil
}

// Connect opens one connection and registers openGauss's types on it.
func Connect(ctx context.Context, connString string) (*pgx.Conn, error) {
	cfg, err := ParseConfig(connString)
	if err != nil {
		return nil, err
	}
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if err != nil {
		return nil, err
	}
	RegisterTypes(conn.TypeMap())
	return conn, nil
}

// RegisterTypes registers the types that openGauss has but PostgreSQL lacks or defines differently,
// such as the 64-bit xid. They use the text format, which works with both databases.
func RegisterTypes(m *pgtype.Map) {
	for _, t := range []struct {
		name  string
		oid   uint32
		codec pgtype.Codec
	}{
		{"xid", 28, pgtype.Uint64Codec{}},
		{"xid32", 31, pgtype.Uint32Codec{}},
		{"int1", 5545, pgtype.Int2Codec{}}, // an unsigned byte
		{"int16", 34, pgtype.NumericCodec{}},
		{"nvarchar2", 3969, pgtype.TextCodec{}},
		{"smalldatetime", 9003, &pgtype.TimestampCodec{}},
		{"raw", 86, pgtype.TextCodec{}}, // hexadecimal digits
		{"blob", 88, pgtype.TextCodec{}},
		{"clob", 90, pgtype.TextCodec{}},
	} {
		m.RegisterType(&pgtype.Type{Name: t.name, OID: t.oid, Codec: &pgtype.TextFormatOnlyCodec{Codec: t.codec}})
	}
}

// parseError returns pgx's parse error without the connection string or any quoted part of it. It
// does not wrap pgx's error, which holds the string in a field.
func parseError(err error) error {
	var parse *pgconn.ParseConfigError
	if !errors.As(err, &parse) {
		return errors.New("gausspgx: the connection string or the environment is not valid") // an invalid pool parameter
	}
	text, cause := parse.Error(), errors.Unwrap(parse)
	if cause != nil {
		text = strings.TrimSuffix(text, " ("+cause.Error()+")")
	}
	const end = "`: " // end of the quoted string
	problem := text[strings.LastIndex(text, end)+len(end):]
	if !strings.Contains(text, end) {
		problem = "not valid"
	}
	if cause != nil && !strings.HasPrefix(problem, "failed to parse as") {
		return fmt.Errorf("gausspgx: connection string: %s: %v", problem, cause)
	}
	return fmt.Errorf("gausspgx: connection string: %s", problem)
}
