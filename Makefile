# Build and test targets. "make help" lists them.

GO       ?= go
FUZZTIME ?= 30s
SEEDS    ?= 200000
SEED     ?=
DURATION ?= 10m
MODE     ?= quorum lease
ENGINE   ?= postgres
STORE    ?= etcd
N        ?= 5
SCALES   ?= 100,1000

# All modules except tools, which only pins the versions of the linter and apidiff.
MODULES := $(shell find . -name go.mod -not -path './tools/*' -not -path '*/testdata/*' -exec dirname {} \; | sort)
STATICCHECK := $(GO) tool -modfile=$(CURDIR)/tools/go.mod staticcheck
# With the race detector, a program sleeps for a second before it exits, and the tests run hundreds
# of managers, guards and helpers.
RACE := GORACE=atexit_sleep_ms=50 $(GO) run ./internal/testinfra/cmd/testall -race
# See .ci/go.work.
WORKSPACE_TEST := GOWORK=$(CURDIR)/.ci/go.work $(GO) test -exec 'env GOWORK=off'
ASAN := GAUSSKIT_STUB_CFLAGS="-fsanitize=address -fno-omit-frame-pointer" $(GO) test -asan -count=1 -timeout 10m

# Tests that expect no alarm must not depend on the free space of this machine.
export GAUSSKIT_DISK_ALARMS = off

# These targets share a build cache. Building is much faster without debug information, and with
# fewer garbage collections in the compiler and the linker. Without directory names in the build,
# the trees of the releases and every clone also share the cache.
EVERYDAY := demo dashboard quick test long ci mutate
$(EVERYDAY): export GOFLAGS := -trimpath -gcflags=all=-dwarf=false -ldflags=-w $(shell $(GO) env GOFLAGS)
$(EVERYDAY): export GOGC ?= 400

.DEFAULT_GOAL := help
.PHONY: help demo dashboard release quick test long check ci rolling shortdrill clusters api shortrace planned drill healing newest compat lint cross packages race mutants mutate fuzz sim holes explore torture calm outages cmcompare operator generate kubernetes journey transfers faults upgrades secured failbench bench clibbench cover asan

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z]+:.*## /{printf "  %-9s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

demo: ## build bin/gausskit, and show a failover of three members; unpacks PostgreSQL into a cache if it is missing
	$(GO) build -o bin/ ./cmd/gausskit
	@tools/with-postgres bin/gausskit demo --failover

dashboard: ## run the cluster of "make demo" and its dashboard until Ctrl-C
	$(GO) build -o bin/ ./cmd/gausskit
	@tools/with-postgres bin/gausskit demo

release: ## build the next release in dist/release: archives and packages for amd64 and arm64, licences and checksums
	@packaging/release

# Packages whose tests start no server.
QUICK := ./ha ./ha/internal/... ./ha/wal ./ha/params ./ha/patroni ./ha/topology ./ha/topology/recovery ./plan ./replconn ./dcf ./dms ./dss ./respool ./sdr ./sdr/gssdr

quick: ## test the decisions, plans and file formats, and simulate 300 fault schedules; needs no server, and takes under a minute with a warm build cache
	$(GO) test -short -vet=off $(QUICK)
	$(GO) run ./internal/testinfra/cmd/hasim -seeds 300

# Many short tests wait for a server or a lease, so two more packages run than there are processors.
test: ## run the short tests, some with real servers; lists the long tests that it skips
	@mkdir -p dist
	@tools/with-postgres $(GO) run ./internal/testinfra/cmd/testall -passed dist/passed.txt -short -vet=off -ldflags='-s -w' -shuffle=on -timeout 10m \
		-p $$(($$(getconf _NPROCESSORS_ONLN) + 2))

long: ## run all tests that have not passed since the last "make test" began; RUN selects packages or tests, and FLAGS=-h lists more options
	@mkdir -p dist
	@tools/with-postgres $(GO) run ./internal/testinfra/cmd/longtests -passed dist/passed.txt -run '$(value RUN)' \
		-skip '^operator/test |^operator/internal/kubelab TestCluster$$$(if $(value SKIP),|$(value SKIP))'$(if $(SEED), -seed $(SEED)) $(FLAGS)

ci: ## run the stages of CI (at most 80 minutes), or only STAGES; see .ci/stages
	@.ci/stages $(STAGES)

rolling: ## upgrade and downgrade a cluster's managers, starting from the newest release
	$(WORKSPACE_TEST) -count=1 -vet=off ./test/upgrade -run '^TestRollingUpgrade$$/^newest$$'

shortdrill: ## play five scenarios of the drill in both modes, in about two minutes; SEED=n repeats the same faults; needs root
	$(WORKSPACE_TEST) -count=1 -vet=off -timeout 15m ./test/drill -run '^TestDrill$$' -mode quorum,lease$(if $(SEED), -seed $(SEED)) \
		-play switchover+kill-manager,failover+lose-host,reinit+wipe-store,stop-start+cut-off,kill-server

clusters: ## compare the monitor's prediction with the outcome on two random clusters each of MariaDB, MySQL and PostgreSQL; SEED=n sets the first seed
	$(GO) test -C test -count=1 -vet=off ./clustergen -run '^TestRandomClusters$$' -clusters 2$(if $(SEED), -seed $(SEED))

api: ## update .ci/api.txt, the list of exported names that "make compat" checks
	$(GO) run ./internal/testinfra/cmd/surface -go . >.ci/api.txt

# Parsers, source checks, property tests and the simulator compute in one goroutine. The race
# detector slows them tenfold, so only "make check" applies it to them.
SERIAL_PACKAGES := gausskit|replconn|dcf|dms|dss/volume|respool|ha/opengauss/(conf|release)|ha/hatest|internal/(format/walfile|testinfra/(layout|mutation|cmd/.*))
# Nearly all tests of the end-to-end suites are long.
END_TO_END := test/(clustergen|cmlab|drill|failovercompare|healing|hosts|install|members|pagetest|sites|upgrade)
SERIAL_TESTS := TestDecideKeepsItsRules|TestLossOneRule|TestLossTwoRules|TestQuorumPrimarySurvivesEveryStoreError|TestSyncIsAgrees

shortrace: ## run the concurrent tests of "make test" with the race detector; HALF=0 or HALF=1 selects every second package
	@status=0; for m in $(filter-out ./operator,$(MODULES)); do (cd $$m && GORACE=atexit_sleep_ms=50 $(WORKSPACE_TEST) -race -short -vet=off -shuffle=on -timeout 15m \
		-skip '^($(SERIAL_TESTS))$$' $$($(GO) list ./... | grep -Ev '/gausskit/($(SERIAL_PACKAGES)|$(END_TO_END))$$'$(if $(HALF), | awk 'NR % 2 == $(HALF)'))) || status=1; done; exit $$status

check: lint cross compat $(if $(PGBIN),newest) ## run everything (about two hours on two cores): lint, cross, compat, all tests of all modules with the race detector, including planted bugs, a short torture and a short drill
	@$(RACE) -shuffle=on -timeout 2h
	@$(MAKE) sim SEEDS=3000

newest: ## run the tests that need PostgreSQL 18 or later, with its binaries in PGBIN
	@"$(PGBIN)/postgres" --version | awk '{ print } $$3 + 0 >= 18 { ok = 1 } END { exit !ok }' || { echo "newest: PGBIN does not contain postgres version 18 or later" >&2; exit 1; }
	PATH="$(PGBIN):$$PATH" $(GO) test -count=1 -v -run '^(TestSlotThatWasIdleForTooLong|TestFailoverSlotsSurviveThereAndBack|TestLogicalSlotsThatStayBehind)$$' ./ha/postgres
	PATH="$(PGBIN):$$PATH" $(GO) test -C test -count=1 -v -timeout 20m -run '^TestLogicalSubscriber$$' ./hosts

compat: ## compare exported names, commands, flags, JSON names, configuration keys, routes and metrics with each release; .ci/compat.txt lists the exceptions
	@.ci/compat

lint: ## run gofmt, vet, staticcheck, tidy and the rules in internal/testinfra/layout
	@.ci/lint $(MODULES)

cross: ## build all modules without cgo, for this machine and for arm64
	@set -e; for m in $(MODULES); do (cd $$m && CGO_ENABLED=0 $(GO) build ./... && CGO_ENABLED=0 GOOS=linux GOARCH=arm64 $(GO) build ./...); done

packages: ## build the Debian and RPM packages of the gausskit command in dist/, for VERSION and GOARCH
	@packaging/build $(VERSION)

race: ## run all tests with the race detector, without cached results
	@$(RACE) -count=1 -timeout 2h

fuzz: ## run each fuzz target for FUZZTIME (default 30s)
	@.ci/fuzz $(FUZZTIME) $(MODULES)

sim: ## simulate SEEDS fault schedules (default 200000) in lease and quorum mode; the first seed changes with each run and is printed, or set SEED=n; THEME=10 is DCF, 11 shared storage, 12 standby clusters
	$(GO) run ./internal/testinfra/cmd/hasim -seeds $(SEEDS) -seed $(or $(SEED),$(shell od -An -N4 -tu4 /dev/urandom | tr -d ' '))$(if $(THEME), -theme $(THEME))

mutants: ## check that the simulator catches every planted bug, and report how quickly ("make check" also runs this)
	$(GO) test -count=1 -timeout 20m -parallel 2 -v -run TestPlantedBugsAreCaught ./internal/testinfra/mutation

mutate: ## check that the short tests catch a sample of MUTANTS generated faults (default 200; 0 is all); SEED=n repeats the sample, and FLAGS=-h lists more options
	$(GO) run ./internal/testinfra/cmd/mutate -n $(or $(MUTANTS),200)$(if $(SEED), -seed $(SEED)) $(FLAGS)

holes: ## list the known defects of other HA managers, with the planted bugs, reasons and tests that cover each
	@$(GO) test -count=1 -run TestHolesAreAccountedFor -v ./internal/testinfra/mutation

explore: ## explore every deviation from a three-member cluster's recovery from a fault, and every pair of deviations among the first events
	$(GO) run ./internal/testinfra/cmd/haexplore

torture: ## inject faults into three real PostgreSQL servers (ENGINE=opengauss: gaussdb, simulated without GAUSSHOME) for DURATION (default 10m) in each MODE (default quorum lease); STORE=embedded also targets the store's nodes; SEED=n repeats the same faults
	@set -ex; for mode in $(MODE); do $(GO) run -C test ./torture -engine $(ENGINE) -store $(STORE) -mode $$mode -duration $(DURATION)$(if $(SEED), -seed $(SEED)); done

drill: ## test the command against operator mistakes and machine faults, on real servers of ENGINE, for DURATION, with each MODE side by side; SEED=n repeats the same scenarios; needs root
	$(GO) test -C test -count=1 -v -timeout 0 ./drill -engine $(ENGINE) -mode "$(MODE)" -duration $(DURATION)$(if $(SEED), -seed $(SEED))

healing: ## check that EVENTS ordinary events (default 20) on each of three clusters need no operator; PGBIN selects PostgreSQL; SEED=n repeats the same events; needs root
	$(GO) test -C test -count=1 -v -timeout 0 ./healing -events $(or $(EVENTS),20)$(if $(PGBIN), -pgbin $(PGBIN))$(if $(SEED), -seed $(SEED))

calm: ## check that stalls cause no failover on three real servers of ENGINE, for DURATION in each MODE: 0.4 s with the default settings, and 1.5 s and 20% packet loss with the balanced profile
	@set -ex; for mode in $(MODE); do for defaults in true false; do $(GO) run -C test ./torture -engine $(ENGINE) -calm -defaults=$$defaults -mode $$mode -duration $(DURATION)$(if $(SEED), -seed $(SEED)); done; done

outages: ## measure what applications see beside Patroni, on a small database and a busy one at SCALES (default 100,1000), and the cost while nothing fails; about two hours and 55 GiB of disk; RUN selects tests; TLS=1 encrypts the small database's connections; includes openGauss with GAUSSHOME; needs root
	@bash -o pipefail -c "{ $(GO) test -run '^$$' -bench 'IdleConnections' -benchtime 1x ./ha/proxy && $(GO) test -run '^$$' -bench Transaction -benchtime 1000x ./ha/client && \
		$(GO) test -C test -count=1 -v -timeout 5h ./hosts -run '$(or $(RUN),Outages|Throughput|ManagerCost|IdleCost|FullLoad)' -rounds 9$(if $(TLS), -tls) -scales $(SCALES)$(if $(PGBOUNCER), -pgbouncer $(PGBOUNCER)) -idle 90s -calm 30m; } | \
		grep --line-buffered -oE '(RESULT|--- FAIL|--- SKIP|^FAIL|^Benchmark).*'"

cmcompare: ## measure a switchover and a lost host under CM and under gausskit, nine times each; needs root, openGauss, CM and OM
	@bash -o pipefail -c "$(GO) test -C test -count=1 -v -timeout 2h ./cmlab -run TestCompare -runs 9 | grep -oE '(RESULT|--- FAIL|--- SKIP|^FAIL).*'"

operator: ## run the operator's short tests, with a real Kubernetes API server; see .ci/kubernetes
	$(GO) test -C operator -short -vet=off -shuffle=on ./...

generate: ## update the operator's custom resource definition, deep-copy methods and install.yaml; needs helm
	@operator/generate

kubernetes: ## test the operator on a real three-node Kubernetes cluster; needs root; OLDPGBIN and PGBIN add upgrades, GAUSSHOME adds openGauss, SOAK=30m adds a random run, ROUNDS=9 measures outages, RUN selects tests
	$(GO) test -C operator -count=1 -v -timeout 0 ./test$(if $(RUN), -run '$(RUN)')$(if $(SOAK), -duration $(SOAK))$(if $(ROUNDS), -rounds $(ROUNDS))$(if $(SEED), -seed $(SEED))

planned: ## run applications through two PgBouncers during 50 planned changes; needs what "make upgrades" needs; PGBOUNCER selects the program
	$(GO) test -C test -count=1 -v -timeout 1h ./hosts -run '^TestPlannedChanges|^TestPgBouncer' -changes 50$(if $(PGBOUNCER), -pgbouncer $(PGBOUNCER))

upgrades: ## test upgrades from an older PostgreSQL 15 in OLDPGBIN to the installed 15, and then to 18 in PGBIN; includes openGauss with GAUSSHOME; needs root
	$(GO) test -count=1 -v ./ha/postgres -run '^(TestUpgrade|TestWriteAfterShutdown)'
	$(GO) test -C test -count=1 -v -timeout 1h ./hosts -run '^TestUpgrade'

secured: ## test TLS together with other features; PGBIN and NEWPGBACKREST add a major upgrade; needs root
	$(GO) test -C test -count=1 -v -timeout 1h ./hosts -run '^TestSecured' -tls

transfers: ## inject faults for DURATION while the Go client transfers money, and check that each transfer took effect as reported; needs root
	$(GO) test -C test -count=1 -v -timeout 0 ./hosts -run TestTransfers -duration $(DURATION)$(if $(SEED), -seed $(SEED))

journey: packages ## install the Debian package, then reconfigure, back up, restore and upgrade a cluster with 1 GiB of data, and print how long each step blocks writes; needs root, OLDPGBIN and PGBIN
	@bash -o pipefail -c "$(GO) test -C test -count=1 -v -timeout 1h ./hosts -run TestJourney -scale 70 -deb $$(echo $(CURDIR)/dist/*.deb) | tee dist/journey.log | grep -oE '(RESULT|--- FAIL|--- SKIP|^FAIL).*'"

faults: ## inject random faults into real PostgreSQL, MySQL and MariaDB clusters under the monitor, for DURATION each
	$(GO) test -p 1 -v -timeout 0 -run TestRandomFaults ./ha/topology/monitor ./ha/topology/mysql -faults $(DURATION)

failbench: ## measure how long writes to ENGINE's servers are blocked after each of N faults (default 5) of each kind, in lease and quorum mode
	$(GO) run -C examples ./failbench -engine $(ENGINE) -n $(N)

asan: ## run the tests that call C, and the library stand-ins, with the address sanitizer
	$(ASAN) ./internal/clib/... ./dss/dssapi ./dms/dmsapi ./dcf/dcflog
	cd test && $(ASAN) ./cmhosts

clibbench: ## compare DSS calls and DCF writes from Go with the same calls from C; BENCHTIME=2000x gives a quick result
	@$(GO) run ./internal/testinfra/cmd/clibbench$(if $(BENCHTIME), -benchtime $(BENCHTIME))

bench: ## run all benchmarks of all modules, with allocation counts
	@set -e; for m in $(MODULES); do (cd $$m && $(GO) test -run '^$$' -bench . -benchmem ./...); done

cover: ## report statement coverage per module; details are in cover.out
	@set -e; for m in $(MODULES); do (cd $$m && $(GO) test -coverpkg=./... -coverprofile=cover.out ./... && \
		$(GO) tool cover -func=cover.out | tail -1); done
