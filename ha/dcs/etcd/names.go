// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/gausskit/gausskit/ha/dcs"
)

var _ dcs.Lister = (*Store)(nil)

// Names implements [dcs.Lister]. It costs one small request per name, regardless of how many
// entries are under it.
func (s *Store) Names(ctx context.Context, prefix string) ([]string, error) {
	var names []string
	whole := s.prefix + prefix
	for key, end := s.span(prefix); ; {
		var resp *pb.RangeResponse
		err := s.unary(ctx, "names", regardless, func(ctx context.Context, opts ...grpc.CallOption) (err error) {
			resp, err = s.kv.Range(ctx, &pb.RangeRequest{Key: key, RangeEnd: end, Limit: 1, KeysOnly: true}, opts...)
			return err
		})
		if u := (*dcs.UnavailableError)(nil); errors.As(err, &u) {
			u.MayHave = false // a read changes nothing
		}
		if err != nil {
			return nil, err
		}
		if len(resp.GetKvs()) == 0 {
			// Names can sort differently from keys: the key "a/b" sorts after "a-b", but its name "a" sorts
			// before it.
			slices.Sort(names)
			return slices.Compact(names), nil
		}
		found := string(resp.GetKvs()[0].GetKey())
		name, _, deeper := strings.Cut(strings.TrimPrefix(found, whole), "/")
		names = append(names, name)
		key = []byte(found + "\x00")
		if deeper {
			key = []byte(clientv3.GetPrefixRangeEnd(whole + name + "/"))
		}
	}
}
