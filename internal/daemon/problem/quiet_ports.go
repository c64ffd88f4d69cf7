package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

var portNotQuiet = []Kind{{
	status.PortNotQuiet, status.Notice, Agent,
	Text{
		"$machine refuses clients if its program on port $port dies", "quick_probe can't save them, because the port is not quiet",
		`add "quiet_ports $port" to the realserver block of drover.conf on $machine; if it is there, see "drover agent logs"`,
	},
	Text{
		"$machine 上监听 $port 端口的程序一旦退出，客户端会被拒绝", "该端口未设为静默，quick_probe 无法挽救这些连接",
		`请在 $machine 的 drover.conf 的 realserver 块中添加 "quiet_ports $port"；如已添加，请查看 "drover agent logs"`,
	},
}}

var portQuietInVain = []Kind{{
	status.PortQuietInVain, status.Warning, Agent,
	Text{
		"Clients of $service hang if the program on $machine dies", "its port $port is quiet, but the service has no quick_probe",
		`add quick_probe to the virtual_server, or remove $port from quiet_ports in drover.conf on $machine`,
	},
	Text{
		"$machine 上的程序一旦退出，访问 $service 的客户端会卡住", "它的 $port 端口是静默端口，但该服务没有配置 quick_probe",
		`请在 virtual_server 中添加 quick_probe，或从 $machine 的 drover.conf 的 quiet_ports 中去掉 $port`,
	},
}}
