// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// The legacy API uses the same paths and JSON formats as Orchestrator and Ham4DB. This file defines
// the routes and parses their arguments.

func isLegacy(path string) bool {
	return strings.HasPrefix(path, "/api/") && !strings.HasPrefix(path, "/api/v1/")
}

func (h *Handler) legacyRoutes() []route {
	var all []route
	add := func(changes bool, serve func(*request) (any, error), params string, paths ...string) {
		for _, path := range paths {
			method, path, found := strings.Cut(path, " ")
			if !found {
				method, path = http.MethodGet, method
			}
			path = strings.NewReplacer("HOST", "{host}/{port}", "TO", "{toHost}/{toPort}").Replace(path)
			all = append(all, route{pattern: method + " /api/" + path, serve: serve, changes: changes, params: strings.Fields(params)})
		}
	}
	read := func(serve func(*request) (any, error), paths ...string) { add(false, serve, "", paths...) }
	change := func(serve func(*request) (any, error), paths ...string) { add(true, serve, "", paths...) }

	read(h.legacyHealth, "health", "status")
	read(h.legacyClusterNames, "clusters")
	read(h.legacyClusterInfos, "clusters-info")
	read(h.legacyClusterInfo, "cluster-info/{cluster}", "cluster-info/alias/{cluster}")
	read(h.instances(everyInstance), "all-instances", "cluster/{cluster}", "cluster/alias/{cluster}", "cluster/instance/HOST")
	read(h.instances(isMaster), "masters")
	read(h.instances(isReplicaOfHost), "instance-replicas/HOST")
	read(h.instances(hasProblems), "problems", "problems/{cluster}")
	read(h.instances(isDowntimed), "downtimed", "downtimed/{cluster}")
	read(h.instances(matchesSearch), "search", "search/{text}")
	read(h.legacyInstance, "instance/HOST")
	read(h.legacyMaster, "master/{cluster}")
	read(h.legacyTopology(plain), "topology/{cluster}", "topology/HOST")
	read(h.legacyTopology(tabulated), "topology-tabulated/{cluster}", "topology-tabulated/HOST")
	read(h.legacyTopology(withTags), "topology-tags/{cluster}", "topology-tags/HOST")
	read(h.legacyThrottleReplicas, "cluster-osc-replicas/{cluster}", "cluster-osc-slaves/{cluster}")
	read(h.legacyAnalysis, "replication-analysis", "replication-analysis/{cluster}", "replication-analysis/instance/HOST")
	read(h.legacyTags, "tags/HOST")
	read(h.legacyTagValue, "tag-value/HOST", "tag-value/HOST/{tag}")
	read(h.legacyTagged, "tagged")
	read(legacyCheckGlobal, "check-global-recoveries")
	read(h.legacyDetections, "audit-failure-detection", "audit-failure-detection/{page}", "audit-failure-detection/id/{id}",
		"audit-failure-detection/alias/{cluster}", "audit-failure-detection/alias/{cluster}/{page}")
	read(h.legacyAudit, "audit", "audit/{page}", "audit/instance/HOST", "audit/instance/HOST/{page}")
	read(h.legacyRecoveries, "audit-recovery", "audit-recovery/{page}", "audit-recovery/uid/{uid}",
		"audit-recovery/cluster/{cluster}", "audit-recovery/cluster/{cluster}/{page}", "audit-recovery/alias/{cluster}", "audit-recovery/alias/{cluster}/{page}")
	read(legacySteps, "audit-recovery-steps/{uid}")

	change(legacyDiscover, "discover/HOST", "async-discover/HOST", "refresh/HOST")
	change(h.legacyForget, "forget/HOST", "forget-cluster/{cluster}")
	change(h.legacyBeginDowntime, "begin-downtime/HOST/{owner}/{reason}", "begin-downtime/HOST/{owner}/{reason}/{duration}")
	change(h.legacyEndDowntime, "end-downtime/HOST")
	change(h.legacyCandidate, "register-candidate/HOST/{rule}")
	add(true, h.legacyTag, "tag", "tag/HOST", "tag/HOST/{tag}/{value}")
	add(true, h.legacyUntag, "tag", "untag/HOST", "untag/HOST/{tag}", "untag-all", "untag-all/{tag}/{value}")
	add(true, h.legacySetAlias, "alias", "set-cluster-alias/{cluster}")
	add(true, h.legacyAcknowledgeAll, "comment", "ack-all-recoveries")
	change(legacySetGlobal(false), "disable-global-recoveries")
	change(legacySetGlobal(true), "enable-global-recoveries")
	change(h.legacyServer(recovery.Suspend), "stop-replica/HOST", "stop-slave/HOST")
	change(h.legacyServer(recovery.Resume), "start-replica/HOST", "start-slave/HOST")
	change(h.legacyServer(recovery.Suspend, recovery.Resume), "restart-replica/HOST", "restart-slave/HOST")
	change(h.legacyServer(recovery.SetReadOnly), "set-read-only/HOST")
	change(h.legacyServer(recovery.SetWritable), "set-writeable/HOST")
	change(h.legacyMoveUp, "move-up/HOST")
	change(h.legacyMoveUpReplicas, "move-up-replicas/HOST", "move-up-slaves/HOST")
	add(true, h.legacyAcknowledge, "comment", "ack-recovery/cluster/{cluster}", "ack-recovery/cluster/alias/{cluster}", "ack-recovery/instance/HOST")
	change(h.legacyRelocate, "relocate/HOST/TO", "relocate-below/HOST/TO", "move-below/HOST/TO", "move-gtid/HOST/TO", "move-below-gtid/HOST/TO")
	change(h.legacyRelocateReplicas, "relocate-replicas/HOST/TO", "move-replicas-gtid/HOST/TO")
	change(h.legacyRecover, "recover/HOST", "recover/HOST/TO")
	for _, name := range []string{"graceful-master-takeover", "graceful-master-takeover-auto"} {
		change(h.legacyTakeover(recovery.Request{Operation: recovery.Switchover}), name+"/{cluster}", name+"/{cluster}/TO", name+"/HOST", name+"/HOST/TO")
	}
	change(h.legacyTakeover(recovery.Request{Operation: recovery.Failover, Force: true}),
		"force-master-failover/{cluster}", "force-master-failover/HOST", "force-master-takeover/{cluster}/TO", "force-master-takeover/HOST/TO")

	// These paths are specific to Ham4DB. A member's address identifies its cluster, so the ID in the
	// path is used only to name a new cluster.
	for _, kind := range []string{"mysql", "opengauss"} {
		read(h.legacyTopology(plain), kind+"/topology/{cluster}", kind+"/topology/{id}/HOST")
		read(h.legacyAnalysis, kind+"/analysis/{cluster}")
		change(legacyDiscover, "PATCH "+kind+"/discover/{id}/HOST")
		change(h.legacyForget, "DELETE "+kind+"/forget/{id}/HOST")
	}
	change(h.nodeAction(recovery.Rebuild), "PUT opengauss/build/{id}/HOST/{role}")
	change(h.nodeAction(recovery.Start), "PUT opengauss/start/{id}/HOST/{role}")
	change(h.nodeAction(recovery.Stop), "PUT opengauss/stop/{id}/HOST")
	change(h.nodeAction(recovery.Switchover), "PUT opengauss/switchover/{id}/HOST")
	change(h.nodeAction(recovery.Failover), "PUT opengauss/failover/{id}/HOST")
	return all
}

// handleLegacyChecks adds the checks for load balancers, which need no authentication.
func (h *Handler) handleLegacyChecks() {
	check := func(ok func(Status) bool) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			status, err := strconv.Atoi(r.PathValue("status"))
			if err != nil || status < http.StatusOK || status > 599 {
				status = http.StatusNotFound
			}
			if ok(h.status()) {
				httpkit.WriteJSON(w, http.StatusOK, "OK")
			} else {
				httpkit.WriteJSON(w, status, "Not leader")
			}
		}
	}
	h.mux.Handle("GET /api/lb-check", check(func(Status) bool { return true }))
	h.mux.Handle("GET /api/routed-leader-check", check(func(s Status) bool { return s.Problem == "" }))
	for _, path := range []string{"GET /api/leader-check", "GET /api/leader-check/{status}"} {
		h.mux.Handle(path, check(func(s Status) bool { return s.Active }))
	}
}

// reply is the response envelope for errors and for the results of changes. The fields Detail and
// HttpStatus are for Ham4DB clients, and Details is for Orchestrator clients.
type reply struct {
	Code       string
	Message    string
	Details    any
	Detail     any
	HTTPStatus int `json:"HttpStatus"`
}

func succeeded(details any, format string, args ...any) reply {
	return reply{"OK", fmt.Sprintf(format, args...), details, details, http.StatusOK}
}

// writeLegacyError writes an error response. Like Orchestrator, it uses status 500 for a request
// that was accepted but then failed.
func writeLegacyError(w http.ResponseWriter, e *httpkit.Error) {
	code := e.Code
	if code == httpkit.CodeRefused || code == httpkit.CodeInvalid {
		code = httpkit.CodeFailed
	}
	httpkit.WriteError(w, code, reply{Code: "ERROR", Message: e.Message + "; " + e.Do, HTTPStatus: httpkit.StatusOf(code)})
}

// address builds a host:port address from the two named path parameters. It returns "" if they are
// absent.
func (r *request) address(host, port string) (string, error) {
	if r.PathValue(host) == "" {
		return "", nil
	}
	address, err := topology.ParseAddress(net.JoinHostPort(strings.Trim(r.PathValue(host), "[]"), r.PathValue(port)), 0)
	if err != nil {
		return "", fmt.Errorf("%w: %w", monitor.ErrInvalid, err)
	}
	return address, nil
}

// subject holds the cluster and members that the path of a legacy request identifies.
type subject struct {
	*monitor.Cluster
	member *topology.Member // nil unless the path has a host and a port
	to     string           // the address of the second member, or empty
}

func (h *Handler) subject(r *request) (subject, error) {
	address, err := r.address("host", "port")
	to, toErr := r.address("toHost", "toPort")
	if err := errors.Join(err, toErr); err != nil {
		return subject{}, err
	}
	c, err := h.findCluster(r.cluster() + address) // a path has either a cluster or an address, never both
	s := subject{Cluster: &c, member: c.Snapshot.Member(address), to: to}
	if address != "" && s.member == nil {
		return s, httpkit.Errorf(httpkit.CodeFailed, "discover the instance first", "unknown instance %s", address)
	} else if err != nil {
		return s, httpkit.Errorf(httpkit.CodeFailed, "/api/clusters-info lists the clusters", "%v", err)
	}
	return s, nil
}

// findCluster looks up the cluster that hint identifies. It also accepts a host name without a
// port, if exactly one cluster has a member there.
func (h *Handler) findCluster(hint string) (monitor.Cluster, error) {
	c, err := h.monitor.Cluster(hint)
	if err == nil {
		return c, nil
	}
	var found []monitor.Cluster
	for _, c := range h.monitor.Clusters() {
		for i := range c.Snapshot.Members {
			if strings.EqualFold(keyOf(c.Snapshot.Members[i].Address).Hostname, hint) {
				found = append(found, c)
				break
			}
		}
	}
	if len(found) > 1 {
		return c, fmt.Errorf("host %s runs members of %d different clusters", hint, len(found))
	} else if len(found) == 0 {
		return c, err
	}
	return found[0], nil
}

// scope returns the cluster that the path refers to, or all clusters if the path names none.
func (h *Handler) scope(r *request) (subject, []monitor.Cluster, error) {
	if r.cluster()+r.PathValue("host") == "" {
		return subject{Cluster: &monitor.Cluster{}}, h.monitor.Clusters(), nil
	}
	s, err := h.subject(r)
	if err != nil {
		return s, nil, err
	}
	return s, []monitor.Cluster{*s.Cluster}, nil
}

// pageOf returns the page of entries that the request path selects. Page numbers start at 0.
func pageOf[T any](r *request, all []T) []T {
	const size = 20
	page, err := strconv.Atoi(r.PathValue("page"))
	if err != nil || page < 0 {
		page = 0
	}
	first := min(min(page, len(all))*size, len(all))
	return all[first:min(first+size, len(all))]
}
