// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/gausskit/gausskit/ha/dcs"
)

// class is the category of an etcd or gRPC error.
type class uint8

const (
	lost      class = iota // no response, or one that leaves the outcome unknown
	refused                // etcd temporarily rejected the request without executing it
	denied                 // authentication or authorization failed
	invalid                // the request is malformed
	leaseGone              // the lease has expired
)

// classes maps etcd errors to their class where the gRPC code is not specific enough. If etcd
// rejects a change before proposing it to Raft, or refuses to apply it, nothing has changed (see
// etcdserver/v3_server.go and etcdserver/apply). If an error occurs while etcd waits for the
// proposal, the outcome is unknown. This applies to timeouts, server shutdowns and leader changes.
//
// read-only
var classes = map[string]class{
	rpctypes.ErrorDesc(rpctypes.ErrGRPCLeaseNotFound): leaseGone,

	// The write that crosses the quota may be applied and still get this error.
	rpctypes.ErrorDesc(rpctypes.ErrGRPCNoSpace): lost,

	rpctypes.ErrorDesc(rpctypes.ErrGRPCNoLeader):               refused,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCNotLeader):              refused,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCNotCapable):             refused,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCNotSupportedForLearner): refused,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRequestTooManyRequests): refused,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCCorrupt):                refused,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCCompacted):              refused, // the revision is too old to watch or read; the caller must reload
	rpctypes.ErrorDesc(rpctypes.ErrGRPCFutureRev):              refused,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCAuthOldRevision):        refused, // users or roles have just changed

	rpctypes.ErrorDesc(rpctypes.ErrGRPCPermissionDenied):     denied, // watches report this error without its gRPC code
	rpctypes.ErrorDesc(rpctypes.ErrGRPCInvalidAuthToken):     denied, // likewise
	rpctypes.ErrorDesc(rpctypes.ErrGRPCAuthFailed):           denied,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCUserEmpty):            denied,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCUserNotFound):         denied,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRoleNotFound):         denied,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRoleNotGranted):       denied,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRootUserNotExist):     denied,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRootRoleNotExist):     denied,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCPermissionNotGiven):   denied,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCPermissionNotGranted): denied,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCInvalidAuthMgmt):      denied,
}

// classify returns the class of a non-nil error.
func classify(err error) class {
	text := rpctypes.ErrorDesc(err)
	if c, ok := classes[text]; ok {
		return c
	}
	switch {
	case strings.Contains(text, "authentication handshake failed"), strings.Contains(text, "remote error: tls:"):
		return denied // a certificate was rejected
	case strings.Contains(text, "trying to send message larger than max"), // the client's limit
		strings.Contains(text, "received message larger than max"): // the server's limit
		return invalid
	}
	switch code(err) {
	case codes.InvalidArgument, codes.OutOfRange:
		return invalid
	case codes.PermissionDenied, codes.Unauthenticated:
		return denied
	case codes.NotFound, codes.AlreadyExists, codes.FailedPrecondition, codes.Unimplemented:
		return refused
	default:
		return lost
	}
}

// code returns the gRPC code of an error, whether it comes from gRPC, from
// etcd's client, or from a context.
func code(err error) codes.Code {
	var coded interface{ Code() codes.Code } // rpctypes.EtcdError
	if errors.As(err, &coded) {
		return coded.Code()
	}
	if _, ok := status.FromError(err); ok {
		return status.Code(err)
	}
	return status.FromContextError(err).Code()
}

// callError is the outcome of a request across all attempts.
type callError struct {
	err       error // error of the last attempt
	uncertain bool  // an attempt may have been executed, or may still be executed
	closed    bool  // the store or its client was closed
}

// explain converts the request's outcome to an error of package dcs. ctx is the caller's context.
func (v *callError) explain(ctx context.Context, op string) error {
	text := rpctypes.ErrorDesc(v.err)
	cause := v.err
	ended := ctx.Err()
	if ended == nil && code(v.err) == codes.DeadlineExceeded {
		ended = context.DeadlineExceeded // the server noticed the deadline before the local timer did
	}
	c := classify(v.err)
	overdue := code(v.err) == codes.DeadlineExceeded || code(v.err) == codes.Canceled
	switch {
	case c == invalid:
		return fmt.Errorf("dcs: %s: %w: %w", op, dcs.ErrInvalid, v.err)
	case c == leaseGone:
		return fmt.Errorf("dcs: %s: %w", op, dcs.ErrLeaseNotFound)
	case c == denied && !overdue:
		return fmt.Errorf("dcs: %s: %w: %w", op, dcs.ErrDenied, v.err)
	case v.closed && v.uncertain:
		cause = dcs.ErrClosed
	case v.closed:
		return fmt.Errorf("dcs: %s: %w", op, dcs.ErrClosed)
	case errors.Is(rpctypes.Error(v.err), rpctypes.ErrNoSpace):
		cause = fmt.Errorf("%w: %w", dcs.ErrFull, v.err)
	case c == denied: // the request timed out while connections were being denied
		cause = fmt.Errorf("%w: %w: %s", cmp.Or(ended, v.err), dcs.ErrDenied, text)
	case ended != nil && text != ended.Error():
		cause = fmt.Errorf("%w: %s", ended, text)
	case ended != nil:
		cause = ended
	}
	return &dcs.UnavailableError{Op: op, MayHave: v.uncertain, Cause: cause}
}
