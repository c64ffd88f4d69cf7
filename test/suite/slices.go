package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// plan lists everything that runs. TestEveryTestRuns fails if a test of the tree is not in it.
var plan = slices.Concat(always, directorSlices, cardSlices, peerSlices, dataSlices, siteSlices, otherSlices, fuzzSlices)

// releasedTests take over what an older version has stored or loaded.
const releasedTests = "^TestSlow(Released|Older|RollingUpgrade)"

// The beginnings of commands.
const (
	quickOnly = "-short -skip=^Test(Slow|Soak) "
	quick     = "go test " + quickOnly
	slow      = "go test -run=^TestSlow -skip=" + releasedTests + " "
	race      = "env CGO_ENABLED=1 go test -race " + quickOnly
	standard  = "env DROVER_TEST_ENGINE=standard "
	marked    = "go test -run=^TestSlowMarked$ ./test/proxy/marked "
	lamp      = "go test -tags=lamp ./test/lamp "
	fleet     = "go test -p=1 -tags=fleet "
	twin      = "go test -tags=twin ./test/twin "
	kernel    = "env DROVER_KERNEL_SEED=$SEED test/kernel/run.sh "
	mysql80   = "scripts/mysql.sh 8.0 "
	mysql84   = "scripts/mysql.sh 8.4 "
	debian13  = "scripts/debian13.sh "
)

// The areas of the code, for the paths of slices.
const (
	packets  = "internal/datapath/ internal/lvs/ internal/ipvs/ internal/agent/realserver/ "
	director = "internal/config/ internal/net/ internal/director/ internal/daemon/ internal/sys/ "
	sqlLayer = "internal/net/sqlconn/ internal/net/gtid/ "
	database = "internal/agent/mariadb/ internal/lab/database/ " + sqlLayer
	backups  = "internal/agent/backup/ internal/agent/tabledef/ " + sqlLayer
	deploy   = "internal/deploy/ deploy/ internal/lab/debian/ docs/guide/deploy.md internal/director/allow/ "
	site     = "internal/agent/ internal/cluster/ internal/lab/lamp/ "
)

// What most slices need.
const (
	labs     = "setup-test build"
	slowLabs = "setup-test-slow build"
	machines = "setup-demo-lamp build"
)

func run(commands ...command) []command { return commands }

var always = []slice{
	{name: "build", tier: check, timeout: 45 * time.Minute, commands: run("make -s -j2 setup-ci build")},
	{name: "demo", tier: check, timeout: 45 * time.Minute, commands: run("make -s demo")},
	{name: "test", tier: check, timeout: 45 * time.Minute, commands: run("make -s test")},
	{name: "generate", tier: check, timeout: 45 * time.Minute, commands: run("make -s -k generate-check web-check")},
	{name: "lint", tier: check, timeout: 45 * time.Minute, commands: run("make -s lint")},

	{name: "everyday", tier: everyday, timeout: 45 * time.Minute, atOnce: 3, commands: run(
		quick+"./test/system",
		"go test -short -skip=^Test(Slow|Soak|MySQL) -p=1 ./test/mariadb ./test/backup ./test/files",
		quick+"-p=4 ./internal/datapath ./test/api/... ./cmd/... ./internal/... "+ // the longest first
			"./test/bench/... ./test/cards ./test/cluster ./test/convert ./test/kernel ./test/licenses ./test/manual ./test/oldkernel ./test/suite ./test/twin ./test/verdict",
	)},
	// Milliseconds decide these, so nothing runs beside them.
	{name: "takeovers", tier: everyday, timeout: 45 * time.Minute, commands: run(quick + "-parallel=8 ./test/system/failover")},

	{name: "released", tier: required, timeout: 45 * time.Minute, needs: labs, commands: run(
		"go test -run=" + releasedTests + " ./test/system ./test/api ./test/files ./test/mariadb ./test/backup ./test/cluster ./internal/proxy",
	)},
	{name: "deploy-readme", tier: required, timeout: 45 * time.Minute, needs: machines, commands: run(lamp + "-run=^TestDeploy$")},
}

var directorSlices = []slice{
	{name: "datapath-slow", tier: rotating, timeout: 30 * time.Minute, needs: slowLabs, paths: packets, commands: run(
		slow + "./internal/datapath/... ./internal/lvs/...",
	)},
	{name: "datapath-search", tier: soakOnly, timeout: 4 * time.Hour, needs: slowLabs, atOnce: 2, commands: run(
		"go test -run=^TestSoak -skip=MostInterfaces ./internal/datapath -cookie-age",
		"go test -run=UnderChurn|Modelled|States|Mutated ./internal/datapath -seed=$SEED -churn=10m -rapid.checks=2000",
		"go test -run=^TestSlowRandomRulesets$ ./internal/lvs/firewall -first-seed=$SEED -seeds=3000",
		"go test -run=^TestSimulation ./internal/director/weights -seeds=100",
	)},
	{name: "datapath-interfaces", tier: soakOnly, timeout: 30 * time.Minute, needs: labs, commands: run(
		"go test -run=^TestSoakMostInterfaces$ ./internal/datapath",
	)},
	{name: "system-guide", tier: rotating, timeout: 30 * time.Minute, needs: slowLabs, paths: "docs/guide/ cmd/ internal/cli/", commands: run(
		"go test -run=^TestSlowGuide$ ./test/system",
	)},
	{name: "system-a-l", tier: rotating, timeout: 45 * time.Minute, needs: slowLabs, paths: packets + director + "internal/lab/", commands: run(
		"go test -run=^TestSlow[A-L] -skip=^TestSlow(Guide|GoInstall)$ ./test/system",
	)},
	{name: "system-m-z", tier: rotating, timeout: 30 * time.Minute, needs: slowLabs, paths: packets + director + "internal/doctor/", commands: run(
		"go test -run=^TestSlow[^A-L] -skip=" + releasedTests + " ./test/system",
	)},
	{name: "system-failover", tier: rotating, timeout: 30 * time.Minute, needs: labs, paths: director, commands: run(slow + "./test/system/failover")},
	{name: "system-storms", tier: soakOnly, timeout: 90 * time.Minute, needs: labs, commands: run(
		"go test -run=^TestSlow(Kill|Upgrade|Flood|Rush|KillRestore)$ ./test/system -soak=10",
	)},
	{name: "system-host", tier: soakOnly, timeout: time.Hour, needs: labs, commands: run(
		"go test -run=^TestSlowHostChanges$ ./test/system -host-seed=$SEED -host-steps=500",
	)},
	{name: "verdict-week", tier: soakOnly, timeout: 45 * time.Minute, commands: run(
		"go test -run=^TestSoakWeek$ ./internal/doctor -week-seed=$SEED",
	)},
	{name: "verdict-fixed", tier: rotating, timeout: 30 * time.Minute, needs: labs, paths: "internal/doctor/ internal/daemon/problem/", commands: run(
		slow + "./test/verdict",
	)},
	// Together these two run 250 healthy and 250 failing trials. The first has more labs, because most of them only wait.
	{name: "verdict-plain", tier: soakOnly, timeout: 3 * time.Hour, needs: labs, commands: run(
		"go test -run=^TestSoak ./test/verdict -seed=$SEED -healthy=125 -failing=125 -client-check=never -labs=40",
	)},
	{name: "verdict-checked", tier: soakOnly, timeout: 3 * time.Hour, needs: labs, commands: run(
		"go test -run=^TestSoak ./test/verdict -seed=$SEED+10000 -healthy=125 -failing=125 -client-check=always",
	)},
}

// peerSlices compare Drover with keepalived and ip_vs, and run it with routers, registries and directories.
var peerSlices = []slice{
	{name: "twin-fixed", tier: rotating, timeout: 30 * time.Minute, needs: labs + " setup-debian13", paths: director, commands: run(
		twin+"-run=^TestFixed$",
		debian13+twin+"-run=^TestFixed$",
	)},
	{name: "twin-search", tier: soakOnly, timeout: 90 * time.Minute, needs: labs + " setup-debian13", commands: run(
		twin+"-run=^Test(Kept|Fresh)$ -steps=2500 -seed=$SEED",
		debian13+twin+"-run=^Test(Kept|Fresh)$ -steps=2500 -seed=$SEED+1000",
	)},

	{name: "snmp", tier: rotating, timeout: 30 * time.Minute, needs: "setup-snmp build", paths: "internal/director/snmp/ internal/net/agentx/", commands: run(
		"go test -tags=twin ./test/snmp",
		"test/snmp/run.sh",
	)},

	{name: "kernel-fixed", tier: rotating, timeout: time.Hour, needs: "setup-kernel", paths: packets + director + "test/machine/", commands: run(kernel)},
	{name: "kernel-5.10", tier: rotating, timeout: 45 * time.Minute, needs: "setup-kernel", paths: "internal/ipvs/ internal/doctor/ internal/sys/", commands: run(
		"test/ipvs/run.sh 5.10 -seed=$SEED -test.skip=^Test(MigrateByHand|MigrateSCTP|IPVLAN)$",
		"test/doctor/run.sh 5.10",
		"test/oldkernel/machine.sh",
	)},
	{name: "kernel-6.1", tier: rotating, timeout: 90 * time.Minute, needs: "setup-kernel", paths: "internal/ipvs/ internal/datapath/migrate/", commands: run(
		"test/ipvs/run.sh 6.1 -seed=$SEED",
		"test/doctor/run.sh 6.1",
	)},
	// Since Linux 6.3, the kernel's word on a driver decides between XDP and TC.
	{name: "kernel-6.12", tier: rotating, timeout: 30 * time.Minute, needs: "setup-kernel", paths: "internal/datapath/pins/ test/devices/ test/machine/", commands: run(
		"env DROVER_KERNEL_VERSION=6.12 test/kernel/run.sh -test.run=^TestDevices$",
	)},
	{name: "kernel-rows", tier: soakOnly, timeout: 30 * time.Minute, needs: "setup-kernel", commands: run(
		kernel + "-soak -test.run=^Test(BondFailover|Connections|Devices|SyncPair|Traffic)$ " +
			"-test.skip=^TestBondFailover$/^tc$|^TestConnections$/^NAT$|^TestTraffic$/(kept_cases|made_up)",
	)},
	{name: "kernel-commands", tier: soakOnly, timeout: 30 * time.Minute, needs: "setup-kernel", commands: run(kernel + "-soak -test.run=^TestCommands$/made_up")},
	{name: "kernel-files", tier: soakOnly, timeout: 30 * time.Minute, needs: "setup-kernel", commands: run(kernel + "-soak -test.run=^TestModels$")},
	{name: "kernel-pools", tier: soakOnly, timeout: 6 * time.Hour, needs: "setup-kernel", commands: run(
		kernel + "-soak -test.run=^TestDirector$/^(scenarios|pools)$ -scenario-steps=5000",
	)},
	// 50,000 steps take about 450 seeds.
	{name: "kernel-traffic", tier: soakOnly, timeout: 2 * time.Hour, needs: "setup-kernel", commands: run(
		kernel+"-soak -test.run=^TestTraffic$/made_up -traffic-steps=50000",
		"env DROVER_KERNEL_SEED=$SEED+1000 test/kernel/run.sh -soak -test.run=^TestTraffic$/made_up -traffic-steps=50000",
	)},
	{name: "kernel-4.18", tier: soakOnly, timeout: 30 * time.Minute, needs: labs + " tool-oldkernel", commands: run(
		"go test -short -skip=^Test(Slow|Soak|MySQL) -exec=oldkernel ./internal/sys/... ./internal/net/announce ./internal/net/checker " +
			"./internal/net/control ./internal/net/vrrp ./internal/agent/filesync/... ./internal/agent/backup/... " +
			"./internal/cluster/... ./internal/proxy ./internal/console ./test/files ./test/backup ./test/mariadb",
	)},

	{name: "fleet-bgp", tier: rotating, timeout: 30 * time.Minute, needs: "setup-test-fleet build", paths: packets + director, commands: run(
		fleet + "-skip=^TestSoak ./test/fleet/bgp ./test/fleet/ecmp",
	)},
	{name: "fleet-large", tier: soakOnly, timeout: 30 * time.Minute, needs: "setup-test-fleet build", commands: run(
		fleet+"-run=^TestSoak ./test/fleet/ecmp",
		fleet+"-run=^TestNoConnectionBreaks$ ./test/fleet/bgp -full-load",
	)},
	{name: "fleet-registries", tier: rotating, timeout: 30 * time.Minute, needs: "setup-test-fleet build", paths: "internal/discovery/ internal/config/parts/discoverconf/", commands: run(
		fleet+"./test/fleet/registries ./test/fleet/sources",
		slow+"./internal/discovery/...",
	)},
	{name: "fleet-dns", tier: rotating, timeout: 30 * time.Minute, needs: "setup-test-fleet build", paths: "internal/director/nameserver/ internal/config/parts/zoneconf/", commands: run(
		fleet + "./test/fleet/dns",
	)},
	{name: "fleet-logins", tier: rotating, timeout: 30 * time.Minute, needs: "setup-test-fleet build", paths: "internal/console/", commands: run(
		fleet + "./test/fleet/logins",
	)},
	{name: "fleet-image", tier: rotating, timeout: 30 * time.Minute, needs: "setup-test-fleet build", paths: "deploy/", commands: run(
		fleet + "./test/fleet/image",
	)},
}

// The database tests on other servers: those that don't apply or take long, and the main ones, which CI runs.
const (
	notOnMariaDB  = "^TestSoak|MySQL|NewerReplica|Released|Generated"
	mainOnMariaDB = "^Test(Slow)?(TakeOver|Faults|Kinds|PointInTime|RestoreThroughSQL|Drovers)$"
	notOnMySQL    = "^TestSoak|^TestSlowDamagedTables|BackupGivesWay|HungReplica|NewerReplica|Released|Generated"
	mainOnMySQL   = "MySQL|^Test(Slow)?(TakeOver|PointInTime|RestoreThroughSQL|RestoreByRefill|PartialTransaction)$"

	generated   = "go test -p=1 -run=^TestSlowGenerated(Clones|Restores)$ "
	allBut      = "go test -p=1 -skip="
	restOnMySQL = allBut + notOnMySQL + "|" + mainOnMySQL + " "
)

var dataSlices = []slice{
	{name: "files-slow", tier: rotating, timeout: 30 * time.Minute, needs: labs, commands: run(
		slow+"./test/files ./internal/agent/filesync/...",
		"go test -run=^TestFaults$ ./test/files -seed=2 -runs=4",
	)},
	{name: "files-faults", tier: soakOnly, timeout: 30 * time.Minute, needs: labs, commands: run("go test -run=^TestFaults$ ./test/files -seed=$SEED -runs=100")},

	{name: "backup-slow", tier: rotating, timeout: 30 * time.Minute, needs: labs, commands: run(
		"go test -run=^TestSlow -skip=MySQL|Released ./test/backup ./internal/agent/backup/...",
		"go test -run=^TestFaults$ ./test/backup -seed=1 -runs=4",
	)},
	{name: "backup-s3", tier: rotating, timeout: 30 * time.Minute, needs: "setup-test tool-versitygw", commands: run(
		"go test -tags=s3 -run=^TestS3$ ./internal/agent/backup/store",
	)},
	{name: "backup-faults", tier: soakOnly, timeout: time.Hour, needs: labs, commands: run("go test -run=^TestFaults$ ./test/backup -seed=$SEED -runs=104")},

	{name: "mariadb-slow", tier: rotating, timeout: 30 * time.Minute, needs: labs + " setup-debian13", paths: database + "internal/cluster/", commands: run(
		slow+"./test/mariadb",
		"go test -run=^TestFaults$ ./test/mariadb -seed=2 -runs=4",
	)},
	{name: "mariadb-faults", tier: soakOnly, timeout: 2 * time.Hour, needs: labs, atOnce: 2, commands: run(
		"go test -run=^TestFaults$ ./test/mariadb -seed=$SEED -runs=50",
		"go test -run=^TestSoak ./test/mariadb -fault-seed=$SEED -faults=200",
	)},
	{name: "mariadb-copies", tier: soakOnly, timeout: 45 * time.Minute, needs: labs + " setup-debian13", atOnce: 3, prepare: run(mysql84+"true", debian13+"true"), commands: run(
		"go test -run=^TestSlowVerifyUnderLoad$ ./test/mariadb -seed=$SEED -changes=36",
		mysql84+generated+"./test/mariadb ./test/backup -schemas=100 -schema-seed=$SEED",
		debian13+generated+"./test/mariadb ./test/backup -schemas=100 -schema-seed=$SEED+100",
		"go test -p=1 -run=^TestSlowGenerated(On|Restores) ./test/mariadb ./test/backup -schemas=100 -schema-seed=$SEED+200",
	)},
	{name: "debian13-main", tier: rotating, timeout: 30 * time.Minute, needs: "setup-debian13 build", paths: database + backups, commands: run(
		debian13 + allBut + notOnMariaDB + " -run=" + mainOnMariaDB + " ./test/mariadb ./test/backup ./internal/agent/backup/shell",
	)},
	{name: "debian13-others", tier: soakOnly, timeout: 45 * time.Minute, needs: "setup-debian13 build", commands: run(
		debian13 + allBut + notOnMariaDB + "|" + mainOnMariaDB + " ./test/mariadb ./test/backup ./internal/agent/backup/...",
	)},
	{name: "mysql-main", tier: rotating, timeout: 30 * time.Minute, needs: labs, paths: database + backups, commands: run(
		mysql84 + allBut + notOnMySQL + " -run=" + mainOnMySQL + " ./test/mariadb ./test/backup",
	)},
	{name: "mysql-cluster", tier: soakOnly, timeout: time.Hour, needs: labs, commands: run(mysql84 + restOnMySQL + "./test/mariadb ./internal/agent/mariadb/compare")},
	{name: "mysql-backup", tier: soakOnly, timeout: 30 * time.Minute, needs: labs, commands: run(mysql84 + restOnMySQL + "./test/backup ./internal/agent/backup/shell")},
	{name: "mysql-faults", tier: soakOnly, timeout: 90 * time.Minute, needs: labs, commands: run(
		mysql84+"go test -run=^TestFaults$ ./test/mariadb -seed=$SEED -runs=50",
		mysql84+"go test -run=^TestFaults$ ./test/backup -seed=$SEED -runs=52",
		mysql80+"go test -run=^TestFaults$ ./test/mariadb -seed=$SEED+50 -runs=20",
	)},
	{name: "mysql-8.0", tier: soakOnly, timeout: 30 * time.Minute, needs: labs, commands: run(
		mysql80 + allBut + notOnMySQL + " -run=" + mainOnMySQL + "|^TestFaults$ ./test/mariadb ./test/backup",
	)},

	{name: "cluster-slow", tier: rotating, timeout: 30 * time.Minute, needs: slowLabs, paths: "internal/agent/member/ internal/director/sharedconfig/", commands: run(
		slow + "./test/cluster ./internal/cluster/...",
	)},
	{name: "cluster-clocks", tier: soakOnly, timeout: 30 * time.Minute, needs: "setup-test tool-wrongclock", commands: run(
		"env DROVER=../../bin/tools/wrongclock go test -tags=wrongclock -run=^TestSlowWrongClocks$ ./test/cluster",
	)},
	lockFaults(),
}

// lockFaults injects 204 faults. Half of them outlast a lease, so three sites wait side by side.
func lockFaults() slice {
	s := slice{name: "cluster-locks", tier: soakOnly, timeout: 2 * time.Hour, needs: labs, atOnce: 3}
	for site := range 6 {
		text := fmt.Sprint("go test -run=^TestSoak ./test/cluster -faults=34 -fault-seed=$SEED+", 34*site)
		s.commands = append(s.commands, command(text))
	}
	return s
}

// siteSlices boot Debian machines.
var siteSlices = []slice{
	{name: "lamp-wordpress", tier: rotating, timeout: 30 * time.Minute, needs: machines, paths: site + "docs/guide/lamp.md", commands: run(
		lamp + "-run=^TestWordPress$",
	)},
	{name: "lamp-guide", tier: rotating, timeout: 30 * time.Minute, needs: machines, paths: site + "docs/guide/lamp.md", commands: run(
		lamp + "-run=^Test(Demo|InterruptedDemo|TwoMachines)$",
	)},
	{name: "lamp-console", tier: rotating, timeout: 30 * time.Minute, needs: machines + " setup-browser web-tools", paths: "web/ internal/agent/order/", commands: run(
		lamp + "-run=^TestConsole$",
	)},
	{name: "lamp-nginx", tier: soakOnly, timeout: 30 * time.Minute, needs: machines, commands: run(lamp + "-run=^TestWordPress$ -blog-server=nginx")},
	{name: "lamp-reboots", tier: soakOnly, timeout: time.Hour, needs: machines, commands: run(lamp + "-run=^TestRebootInTurn$ -reboots=3 -swap-releases")},

	{name: "deploy-existing", tier: rotating, timeout: 30 * time.Minute, needs: machines, paths: deploy, commands: run(
		mysql84 + lamp + "-run=^Test(DeployExisting|SoakDeployMySQL)$",
	)},
	{name: "deploy-apps", tier: rotating, timeout: 30 * time.Minute, needs: machines, paths: deploy, commands: run(lamp + "-run=^TestSoakDeploy(Shop|Folder|None)$")},
	{name: "deploy-https", tier: rotating, timeout: 30 * time.Minute, needs: machines, paths: deploy, commands: run(lamp + "-run=^TestSoakDeploy.*HTTPS$")},
	{name: "deploy-move", tier: soakOnly, timeout: 30 * time.Minute, needs: machines, commands: run(lamp + "-run=^TestSoakDeployMove$")},
	{name: "deploy-changes", tier: soakOnly, timeout: time.Hour, needs: machines, commands: run(lamp + "-run=^TestSoakDeployChanges$")},
	{name: "deploy-replace", tier: soakOnly, timeout: 30 * time.Minute, needs: machines, commands: run(lamp + "-run=^TestSoakDeploy(Pair|Replace)$")},
	{name: "deploy-month", tier: soakOnly, timeout: 90 * time.Minute, needs: machines + " setup-test", commands: run(lamp + "-run=^TestSoakDeployFirstMonth$")},
	{name: "deploy-bad-day", tier: soakOnly, timeout: 90 * time.Minute, needs: machines + " setup-test", commands: run(lamp + "-run=^TestSoakDeployBadDay$")},
	{name: "deploy-servers", tier: soakOnly, timeout: 30 * time.Minute, needs: machines, commands: run(lamp + "-run=^TestSoakDeploy.*Server$")},
	{name: "deploy-way-back", tier: soakOnly, timeout: time.Hour, needs: machines, commands: run(lamp + "-run=^TestSoakDeployWayBack$")},
	{name: "deploy-year", tier: soakOnly, timeout: 6 * time.Hour, needs: machines, commands: run(lamp + "-run=^TestSoakDeployYear$ -seed=$SEED -steps=100")},
	{name: "growth", tier: soakOnly, timeout: 3 * time.Hour, needs: machines + " tool-vitals", commands: run(
		"env DROVER=../../bin/tools/vitals " + lamp + "-run=^Test(SoakGrowth|GrowthJudge)$ -seed=$SEED -artifacts -outputdir=bin/results",
	)},

	{name: "packages-main", tier: rotating, timeout: time.Hour, needs: "setup-test-packages packages-amd64", paths: "deploy/ cmd/ipvsadm/ README.md docs/guide/installing.md", commands: run(
		"go test -tags=packages -parallel=4 -skip=^Test(ARM64|Debian11|Release)$ ./test/packages",
	)},
	{name: "packages-others", tier: soakOnly, timeout: 45 * time.Minute, needs: "setup-test-packages packages", commands: run(
		"go test -tags=packages -run=^Test(ARM64|Debian11)$ ./test/packages",
	)},
	{name: "release", tier: soakOnly, timeout: 2 * time.Hour, needs: "setup-test-packages", commands: run(
		"go test -tags=packages -run=^TestRelease$ ./test/packages",
	)},
	{name: "install", tier: soakOnly, timeout: 30 * time.Minute, needs: labs, commands: run("go test -run=^TestSlowGoInstall$ ./test/system")},
}

var otherSlices = []slice{
	{name: "commands", tier: rotating, timeout: 30 * time.Minute, needs: slowLabs, paths: "internal/lab/demo/", commands: run(
		slow + "./internal/cli/... ./internal/config ./internal/console ./internal/deploy/... ./internal/director/sharedconfig",
	)},
	{name: "console", tier: rotating, timeout: 30 * time.Minute, needs: "setup-browser web-tools build", paths: "web/ internal/console/ internal/director/api/", commands: run(
		"go test ./test/console",
	)},
	{name: "api", tier: rotating, timeout: 30 * time.Minute, needs: labs, paths: "internal/director/api/", commands: run(
		"go test -tags=client -run=^Test(GeneratedClient|Slow) -skip=" + releasedTests + " ./test/api",
	)},
	{name: "proxy-suites", tier: rotating, timeout: 30 * time.Minute, needs: slowLabs + " tool-judges", commands: run(
		slow+"./internal/proxy/... ./test/proxy/cachesuite ./test/convert",
		slow+"./test/proxy/marked",
		"go test -C=test/proxy/judges -parallel=3 ./...",
	)},
	{name: "proxy-standard", tier: rotating, timeout: 30 * time.Minute, needs: slowLabs + " tool-judges", commands: run(
		standard+"go test -skip="+releasedTests+" ./internal/proxy ./internal/proxy/forward ./test/proxy/cachesuite",
		standard+slow+"./test/proxy/marked",
		standard+"go test -C=test/proxy/judges -parallel=3 ./...",
	)},
	{name: "proxy-marked", tier: soakOnly, timeout: 4 * time.Hour, needs: "setup-test-race build", commands: run(
		marked+"-seed=$SEED -requests=1000000",
		marked+"-seed=$SEED+1 -requests=50000 -race-program",
		standard+marked+"-seed=$SEED+2 -requests=20000 -race-program",
	)},
	{name: "proxy-apps", tier: rotating, timeout: 30 * time.Minute, needs: "setup-proxy-apps", paths: "internal/proxy/", commands: run(slow + "./test/proxy/apps")},
	{name: "proxy-secrets", tier: soakOnly, timeout: time.Hour, needs: "setup-test", commands: run(
		"go test -run=^TestSlowSecrets$ ./test/convert -first-seed=$SEED -combinations=2000",
	)},
	{name: "proxy-trials", tier: soakOnly, timeout: time.Hour, needs: "setup-test", commands: run(
		"go test -run=^TestSlowFaults$ ./test/convert -first-seed=$SEED -seeds=25",
		"go test -run=^TestSlowApplications$ ./test/convert -first-seed=$SEED -seeds=40",
	)},
	{name: "proxy-imports", tier: soakOnly, timeout: 4 * time.Hour, needs: "setup-test", commands: run(
		"go test -run=^TestSlowGenerated$ ./test/convert -first-seed=$SEED -seeds=2000",
		"go test -run=^TestSlowDamaged$ ./test/convert -first-seed=$SEED -damaged=5000",
	)},

	{name: "race-director", tier: rotating, timeout: 30 * time.Minute, needs: "setup-test-race", commands: run(
		race + "./internal/datapath/... ./internal/config/configfile ./internal/net/... ./internal/director/... ./internal/daemon/... " +
			"./internal/discovery/... ./internal/doctor/... ./internal/sys/...",
	)},
	{name: "race-others", tier: rotating, timeout: 90 * time.Minute, needs: "setup-test-race", commands: run(
		race + "./internal/agent/... ./internal/cluster/... ./internal/proxy/... ./internal/console/... ./internal/load/... ./internal/deploy/...",
	)},
	{name: "race-program", tier: soakOnly, timeout: 30 * time.Minute, needs: "setup-test-race", commands: run(
		quick+"-p=1 ./test/api ./test/system ./test/system/failover -race-program",
		race+"./internal/cli/...",
	)},
	{name: "vulnerabilities", tier: soakOnly, timeout: 30 * time.Minute, commands: run("make -s vulnerabilities VULNDB=latest")},
}

var fuzzSlices = []slice{
	fuzz("fuzz-directors", "net/vrrp:Parse doctor/examine:ParseAdvert net/connsync:Parse net/connsync:Bodies "+
		"director/bfd:Parse"),
	fuzz("fuzz-services", "director/nameserver/answer:Respond console/directory:Token discovery/prometheus:Parse "+
		"discovery/zookeeper:Record net/agentx:Answer"),
	fuzz("fuzz-http", "proxy/front:HTTP1 proxy/front:HTTP2 proxy/http1:Response proxy/fastcgi:Response "+
		"proxy/cache:Directives proxy/route:Readings proxy/route:Lookup proxy/route:Patterns proxy/traffic:Lines"),
	fuzz("fuzz-files", "config/syntax:Format config/parts:Load config/configfile:Mask datapath/rules:ReadSaved "+
		"datapath/rules:ReadAccess lvs/firewall:Import lvs/ipvsadm:Parse lvs/ipvsadm:Restore proxy/convert:Import "+
		"proxy/convert:Globs proxy/proxyconf:Load text/charset:Readable text/glob:Parse text/input:Text "+
		"text/units:Duration text/units:Size text/walltime:Format"),
}

// fuzz returns a slice that runs each target for ten minutes, five at a time. A target is a folder of internal and the
// name after "Fuzz".
func fuzz(name, targets string) slice {
	const (
		fuzzTime = 10 * time.Minute
		// By default a fuzzer spends up to a minute on shrinking each new input.
		format = "go test -run=^$ -fuzz=^Fuzz%s$ -fuzztime=%s -fuzzminimizetime=100x -parallel=1 ./internal/%s"
	)

	s := slice{name: name, tier: soakOnly, atOnce: 5}
	for target := range strings.FieldsSeq(targets) {
		folder, function, _ := strings.Cut(target, ":")

		// Compile in turn, or all fuzzers compile the same libraries.
		s.prepare = append(s.prepare, command(fmt.Sprintf(format, function, "1x", folder)))
		s.commands = append(s.commands, command(fmt.Sprintf(format, function, fuzzTime, folder)))
	}

	rounds := (len(s.commands) + s.atOnce - 1) / s.atOnce
	s.timeout = time.Hour + 3*time.Duration(rounds)*fuzzTime // the hour is for compiling

	return s
}
