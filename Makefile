# Every target that needs programs installs them first: scripts/setup.sh names what is missing, needs
# root only for that, and is silent where nothing is.

export CGO_ENABLED := 0
# As the program is built, so that the tests do not compile every library a second time.
export GOFLAGS := $(shell go env GOFLAGS) -trimpath
export PATH := $(PATH):/usr/local/sbin:/usr/sbin:/sbin:$(CURDIR)/bin/tools

# of the packages: the program's own, without a commit
VERSION ?= $(shell sed -n 's/^const Release = "\(.*\)"$$/\1/p' internal/cli/version/version.go)
PREFIX ?= /usr

setup := scripts/setup.sh
golangci_lint := go run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
versitygw := github.com/versity/versitygw/cmd/versitygw@v1.12.0
actionlint := go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
llvm := 19
# Pinned, so that a new entry fails the soak, which takes the latest, and not an unrelated change.
VULNDB ?= v0.0.0-20261105234957-e22db6528018

# PROGRAM=PACKAGE, or a PACKAGE alone
needs_demo := ip=iproute2 curl=curl
needs_demo-data := $(needs_demo) nginx=nginx rsync=rsync ssh=openssh-client sshd=openssh-server mariadbd=mariadb-server \
	mariadb-backup=mariadb-backup
needs_demo-fleet := ip=iproute2 bird=bird2
needs_demo-proxy := ip=iproute2 nginx=nginx php-cgi=php-cgi
needs_test := $(needs_demo-data) tcpdump=tcpdump nft=nftables iptables-legacy=iptables vsftpd=vsftpd keepalived=keepalived \
	zstd=zstd age=age setfacl=acl setfattr=attr sysctl=procps jq=jq prometheus=prometheus ethtool=ethtool haproxy=haproxy openssl=openssl strace=strace \
	php=php-cli
needs_test-slow := $(needs_test) php-cgi=php-cgi node=nodejs npm=npm ipset=ipset unshare=util-linux dbus-daemon=dbus-daemon dbus-send=dbus-bin python3-dbus python3-gi
needs_proxy-apps := $(needs_test) php-fpm php-mysql php-gd wordpress wordpress-theme-twentytwentythree php-laravel-framework python3-django \
	gunicorn=gunicorn
needs_test-race := $(needs_test) gcc=gcc libc6-dev
needs_bench := ip=iproute2
needs_bench-data := $(needs_test) lsyncd=lsyncd mydumper=mydumper pt-table-checksum=percona-toolkit
needs_bench-kernel := qemu-system-x86_64=qemu-system-x86 busybox-static cpio=cpio depmod=kmod \
	ipvsadm=ipvsadm ip=iproute2
needs_bench-http := ip=iproute2 curl=curl wrk=wrk nft=nftables haproxy=haproxy nginx=nginx \
	/usr/lib/nginx/modules/ngx_stream_module.so=libnginx-mod-stream
needs_bench-failure := $(needs_bench-kernel) nginx=nginx keepalived=keepalived
needs_bench-dns := ip=iproute2 named=bind9
needs_bench-proxy := ip=iproute2 unshare=util-linux haproxy=haproxy nginx=nginx h2load=nghttp2-client php-fpm
needs_generate := clang-$(llvm)=clang-$(llvm) llvm-strip-$(llvm)=llvm-$(llvm) \
	/usr/include/linux/bpf.h=linux-libc-dev
needs_kernel := qemu-system-x86_64=qemu-system-x86 busybox-static cpio=cpio depmod=kmod \
	ipvsadm=ipvsadm ip=iproute2 curl=curl stdbuf=coreutils ethtool=ethtool nft=nftables keepalived=keepalived
needs_cards := busybox-static cpio=cpio depmod=kmod ipvsadm=ipvsadm ip=iproute2 ethtool=ethtool unshare=util-linux
needs_arm64 := busybox-static cpio=cpio depmod=kmod
needs_snmp := $(needs_kernel) snmpd=snmpd snmptrapd=snmptrapd snmpbulkwalk=snmp
needs_test-fleet := ip=iproute2 curl=curl nginx=nginx bird=bird2 /usr/lib/frr/bgpd=frr /usr/share/java/zookeeper.jar=libzookeeper-java \
	libcurator-discovery-java javac=default-jdk-headless node=nodejs npm=npm openssl=openssl \
	java=default-jre-headless named=bind9 dig=bind9-dnsutils unbound=unbound slapd=slapd ldap-utils \
	krb5kdc=krb5-kdc kadmin.local=krb5-admin-server kinit=krb5-user runc=runc umoci=umoci skopeo=skopeo
needs_test-packages := ip=iproute2 debootstrap=debootstrap nsenter=util-linux qemu-aarch64=qemu-user lintian=lintian rpm=rpm jq=jq
needs_demo-lamp := $(needs_demo) debootstrap=debootstrap nsenter=util-linux
needs_bench-lamp := $(needs_demo-lamp) wrk=wrk
needs_debian13 := debootstrap=debootstrap unshare=util-linux
needs_lint := git=git jq=jq shellcheck=shellcheck
needs_web := node=nodejs npm=npm
needs_browser := $(needs_web) ip=iproute2 nft=nftables sysctl=procps chromium=chromium fonts-inter fonts-noto-cjk \
	curl=curl slapd=slapd krb5kdc=krb5-kdc kadmin.local=krb5-admin-server kinit=krb5-user
needs_ci := $(needs_test) $(needs_generate) $(needs_lint) $(needs_web) $(needs_demo-lamp)

# what make generate writes
generated := '*_bpfel.go' '*_bpfel.o' '*/openapi.json' 'deploy/licenses/*.txt'

.PHONY: help
help: ## list the targets
	@sed -n 's/^\([a-z%-]*\):.*## /\1\t/p' Makefile | expand -t 16

.PHONY: build
build: ## build bin/drover, one static binary, and the small bin/ipvsadm
	go build -trimpath -o bin/ ./cmd/...

.PHONY: demo
demo: root setup-demo build ## show a cluster forwarding HTTP by DR, NAT, TUN and FULLNAT (root)
	bin/drover demo
	@echo "To watch a cluster in your browser: sudo bin/drover lab up --console"

.PHONY: demo-ha
demo-ha: root setup-demo build ## show a server die under load, then the active director (root)
	bin/drover demo ha

.PHONY: demo-data
demo-data: root setup-demo-data build ## show files kept in step, a lost table brought back, and a replica repaired (root)
	bin/drover demo data

.PHONY: demo-proxy
demo-proxy: root setup-demo-proxy build ## show two proxies dispatch HTTPS by path and cookie while a server dies (root)
	bin/drover demo proxy

.PHONY: demo-fleet
demo-fleet: root setup-demo-fleet build ## show three active directors behind a BGP router while one dies (root)
	bin/drover demo fleet

.PHONY: demo-lamp
demo-lamp: root setup-demo-lamp build ## show a whole LAMP site take orders while its parts fail (root)
	bin/drover demo lamp

gotest := go test -vet=off -count=1 -timeout=40m

# test/suite/slices.go lists what these targets run. The tests take the program from DROVER, so that it is linked once.
suite = DROVER=$(CURDIR)/bin/drover JUDGES=$(CURDIR)/bin/tools/judges exec bin/tools/suite $(if $(SEED),-seed=$(SEED)) $(if $(RESUME),-resume)

.PHONY: test test-all soak slices record-times ci suite
test: root setup-test build suite ## run the everyday tests, with real packets (root)
	@$(suite) test

test-all: root suite ## run all slices that CI chooses from (root)
	@$(suite) slow

test-%: root suite ## run one of them, or a group: test-lamp (root)
	@$(suite) slow $*

soak: root suite ## run all slices with a fresh seed; RESUME=1 goes on (root)
	@$(suite) soak $(SLICES)

soak-%: root suite ## run one of them, or a group; SEED=N repeats a run (root)
	@$(suite) soak $*

slices: suite ## list the slices; with SLICES=NAME also their commands
	@$(suite) list $(SLICES)

record-times: suite ## write the times of the slices that have passed here into test/suite/times.txt
	@$(suite) record

ci: root suite
	@$(suite) -spent=$(or $(SPENT),0s) ci

suite:
	@go build -buildvcs=false -o bin/tools/suite ./test/suite

ifdef FILES
test-console: root setup-browser web-tools
	$(gotest) -v ./test/console -files '$(FILES)'
endif

.PHONY: tool-judges tool-oldkernel tool-versitygw tool-vitals tool-wrongclock
tool-judges:
	go -C test/proxy/judges build -o $(CURDIR)/bin/tools/judges/ tool

tool-oldkernel:
	go build -o bin/tools/oldkernel ./test/oldkernel/run

tool-vitals:
	go build -tags vitals -o bin/tools/vitals ./cmd/drover

tool-wrongclock:
	go build -tags wrongclock -o bin/tools/wrongclock ./cmd/drover

tool-versitygw:
	GOBIN=$(CURDIR)/bin/tools go install $(versitygw)

.PHONY: bench
bench: root setup-bench ## measure the data path, as ratios in one run (root)
	go test -c -vet=off -tags bench -o bin/bench.test ./internal/datapath
	@cd internal/datapath && bash -o pipefail -c '../../bin/bench.test -test.run ^TestBench | grep -vx PASS'

.PHONY: bench-data
bench-data: root setup-bench-data ## measure file sync, backups, and copies and moves of the database (root)
	go test -v -tags bench -count=1 -p 1 -timeout 4h -run "^Test(Bench|Beside)" ./test/bench/files ./test/backup ./test/mariadb

.PHONY: bench-console
bench-console: ## measure the console's first paint, and an update with 1,000 services (root)
	$(MAKE) --no-print-directory test-console FILES=bench

.PHONY: bench-logins
bench-logins: root ## measure checks and packets during a flood of logins (root)
	go test -v -tags bench -count=1 ./test/bench/logins

.PHONY: bench-weights
bench-weights: root setup-bench ## measure latency with a slow server: wrr, wlc and weight_by_load (root)
	go test -v -tags bench -count=1 ./test/bench/weights

.PHONY: bench-dns
bench-dns: root setup-bench-dns build ## measure the name server's answers per CPU second, beside bind9 (root)
	DROVER=$(CURDIR)/bin/drover go test -v -vet=off -tags fleet,bench -count=1 -run TestBench ./test/fleet/dns

.PHONY: bench-registries
bench-registries: root setup-test-fleet build ## measure how soon a registry's change is in force among 5,000 servers (root)
	DROVER=$(CURDIR)/bin/drover go test -v -vet=off -count=1 -tags fleet,bench ./test/fleet/registries -run TestMany

.PHONY: bench-sync
bench-sync: root setup-test build ## measure connection sync at 50,000 connections a second (root)
	go test -c -tags bench -o bin/tools/datapath.test ./internal/datapath
	DROVER=$(CURDIR)/bin/drover DROVER_DATAPATH_TEST=$(CURDIR)/bin/tools/datapath.test go test -v -tags bench -count=1 -timeout 20m ./test/bench/sync

.PHONY: bench-instances
bench-instances: root build ## measure 50 and 500 VRRP instances beside keepalived (root)
	DROVER=$(CURDIR)/bin/drover go test -v -tags bench -count=1 ./test/bench/instances

.PHONY: bench-idle
bench-idle: root setup-test setup-demo-lamp build ## measure an idle director beside keepalived, and an idle deployed site (root)
	DROVER=$(CURDIR)/bin/drover $(gotest) -v -tags bench ./test/bench/idle
	DROVER=$(CURDIR)/bin/drover $(gotest) -v -tags lamp,bench -run "^TestBenchIdle$$" ./test/lamp

.PHONY: bench-kernel
bench-kernel: setup-bench-kernel ## measure Drover beside ip_vs, in a virtual machine
	test/bench/kernel/run.sh

.PHONY: bench-snmp
bench-snmp: setup-snmp ## measure an SNMP walk of 2,000 servers beside keepalived, in a virtual machine
	TAGS=bench test/snmp/run.sh -test.run=^TestBench$$

.PHONY: bench-failure
bench-failure: root setup-bench-failure build ## measure what clients notice when a server dies, beside keepalived (root)
	DROVER=$(CURDIR)/bin/drover test/bench/failure/run.sh

.PHONY: bench-http
bench-http: root setup-bench-http build ## measure HTTP through Drover and through others (root)
	DROVER=$(CURDIR)/bin/drover go test -v -tags bench -count=1 -timeout 10m -run "^Test(Bench|LoadAgreesWithWrk)$$" ./test/bench/http

.PHONY: bench-proxy
bench-proxy: root setup-bench-proxy build ## measure the layer-7 proxy beside nginx and HAProxy (root)
	go test -c -vet=off -tags bench -o bin/bench-proxy.test ./test/bench/layer7
	DROVER=$(CURDIR)/bin/drover unshare --net --pid --kill-child --mount-proc bin/bench-proxy.test -test.timeout 30m

.PHONY: bench-lamp
bench-lamp: root setup-bench-lamp build ## measure the LAMP site with one, two and three web servers (root)
	DROVER=$(CURDIR)/bin/drover $(gotest) -v -tags lamp,bench -run "^TestBench$$" ./test/lamp

.PHONY: generate
generate: setup-generate ## compile the BPF programs and their Go bindings, describe the APIs, and collect the licences
	go generate ./...

.PHONY: generate-check
generate-check: generate ## regenerate, and fail where git knows another result
	@git diff --exit-code --stat -- $(generated) || \
		{ echo "generate-check: the committed files differ from what the sources generate: commit what make generate wrote" >&2; exit 1; }
	@new=$$(git ls-files --others --exclude-standard -- $(generated)) && [ -z "$$new" ] || \
		{ echo "generate-check: not committed:" $$new >&2; exit 1; }

.PHONY: web web-check web-tools
web: web-tools ## build the console's page into internal/console/dist
	cd web && npm run --silent build

web-check: web ## lint the page, and fail if its committed build differs
	cd web && npm run --silent lint
	@[ -z "$$(git status --porcelain internal/console/dist)" ] || \
		{ echo "web-check: the committed page is not what the sources give: commit what make web wrote" >&2; exit 1; }

web-tools: setup-web
	@scripts/web-setup.sh

.PHONY: lint vulnerabilities
lint: setup-lint vulnerabilities ## check style, layers, common mistakes and vulnerabilities
	$(golangci_lint) run
	find deploy internal/deploy -name '*.sh' -exec shellcheck {} +
	$(actionlint)

vulnerabilities: setup-lint build
	scripts/vulnerabilities.sh bin/drover $(VULNDB)

.PHONY: packages packages-amd64
packages: ## write .deb and .rpm for amd64 and arm64 into bin/packages
	deploy/packages.sh $(VERSION) amd64 arm64

packages-amd64:
	deploy/packages.sh $(VERSION) amd64

.PHONY: image
image: ## write an OCI image to bin/drover-image.tar; ARCH=arm64 for that CPU
	deploy/image.sh $(VERSION) $(or $(ARCH),$(shell go env GOARCH)) bin/drover-image.tar

.PHONY: release
release: ## write packages, archives, images, licences and checksums into bin/release
	deploy/release.sh $(VERSION) amd64 arm64

.PHONY: install
install: build ## install what the packages have, below DESTDIR and PREFIX (/usr); ipvsadm too with IPVSADM=yes
	bin/drover pages bin/pages
	PROGRAM=bin/drover IPVSADM_PROGRAM=bin/ipvsadm PAGES=bin/pages DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)" \
		deploy/install.sh drover $(if $(IPVSADM),drover-ipvsadm)

.PHONY: clean
clean: ## remove what build made
	rm -rf bin

# setup-X installs what target X needs; setup-all is for a machine that will run them all.
.PHONY: setup-all
setup-all:
	@$(setup) $(needs_demo) $(needs_test-slow) $(needs_bench) $(needs_bench-kernel) \
		$(needs_bench-http) $(needs_bench-proxy) $(needs_generate) $(needs_kernel) $(needs_test-packages) $(needs_test-fleet) $(needs_lint) $(needs_browser)

setup-%:
	@$(setup) $(needs_$*)

.PHONY: root
root:
	@[ "$$(id -u)" = 0 ] || { echo "make: this target makes network namespaces and loads BPF programs: run it as root" >&2; exit 1; }
