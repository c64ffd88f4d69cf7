package main

import "time"

// cards begins a command that boots a kernel with emulated network cards. Seeds take the two kernels in turn.
const cards = "test/cards/run.sh "

// cardSlices boot Debian 13's QEMU.
var cardSlices = []slice{
	{
		name: "cards-layouts", tier: rotating, timeout: 45 * time.Minute, needs: "setup-cards",
		paths: "internal/datapath/ test/machine/",
		commands: run(
			cards+"6.1 -test.run=^TestLayouts$ -seed=$SEED -layouts=12",
			cards+"6.12 -test.run=^TestLayouts$ -seed=$SEED -layouts=12",
		),
	},
	{
		name: "cards-fixed", tier: rotating, timeout: 45 * time.Minute, needs: "setup-cards",
		paths:    "internal/datapath/ internal/director/failover/ internal/director/hookwatch/",
		commands: run(cards+"6.12 -test.skip=^Test(Layouts|Kept)$", cards+"6.1 -test.run=^TestKept$"),
	},
	{
		name: "cards-search", tier: soakOnly, timeout: 3 * time.Hour, needs: "setup-cards",
		commands: run(
			cards+"6.1 -test.run=^TestLayouts$ -seed=$SEED -layouts=200",
			cards+"6.12 -test.run=^TestLayouts$ -seed=$SEED -layouts=200",
		),
	},
	{
		name: "arm64", tier: rotating, timeout: time.Hour, needs: "setup-arm64",
		paths:    "internal/datapath/bpf/ internal/agent/realserver/bpf/ test/machine/",
		commands: run("test/machine/demo-arm64.sh 6.1"),
	},
}
