package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of the problems with the cluster's members and its etcd.
const (
	ClusterNoQuorum       status.Code = "cluster_no_quorum"
	ClusterEtcdAway       status.Code = "cluster_etcd_away"
	ClusterUnreadable     status.Code = "cluster_unreadable"
	ClusterMemberAway     status.Code = "cluster_member_away"
	ClusterVoterSilent    status.Code = "cluster_voter_silent"
	ClusterEndpointSilent status.Code = "cluster_endpoint_silent"
	ClusterVotersChanging status.Code = "cluster_voters_changing"
	ClusterAlarm          status.Code = "cluster_alarm"
	ClusterEtcdAlarm      status.Code = "cluster_etcd_alarm"
	ClusterMemberFails    status.Code = "cluster_member_fails"
	ClusterCertificate    status.Code = "cluster_certificate"
	ClusterPaused         status.Code = "cluster_paused"
	ClusterNeedsWitness   status.Code = "cluster_needs_witness"
	ClusterSlowDisk       status.Code = "cluster_slow_disk"
	ClusterMoved          status.Code = "cluster_moved"
	ClusterDiskFails      status.Code = "cluster_disk_fails"
)

var clusterMembership = []Kind{
	{
		ClusterMoved, status.Warning, Here,
		Text{"$machine takes no part in the cluster", "it lacks its address, $address", `if it has moved, run "drover cluster move" on $machine; on a copy, run "drover cluster leave --force"`},
		Text{"$machine 没有参与集群", "它已没有原来的地址 $address", `如果改了地址，请在 $machine 上运行 "drover cluster move"；如果是克隆出来的机器，请运行 "drover cluster leave --force"`},
	},
	{
		ClusterDiskFails, status.Warning, Here,
		Text{"$machine can't run etcd", "$reason", "free or repair the disk of the cluster's folder; etcd then starts by itself"},
		Text{"$machine 无法运行 etcd", "$reason", "请清理或修复集群目录所在的磁盘，之后 etcd 会自动启动"},
	},
	{
		ClusterNoQuorum, status.Warning, Here,
		Text{
			"The cluster has no quorum", "voters that answer: $answering of $voters; traffic flows, but failover, locks and changes wait",
			`start the agents of the voters; if they are gone for good, run "drover cluster recover" on $director`,
		},
		Text{"集群失去了法定多数", "$voters 个投票成员中有 $answering 个应答；流量照常转发，但故障切换、锁和变更都在等待", `请启动各投票成员的 agent；如果它们无法恢复，请在 $director 上运行 "drover cluster recover"`},
	},
	{
		ClusterEtcdAway, status.Warning, Here,
		Text{"The cluster can't use its etcd", "$reason", "check etcd at $endpoints; failover, locks and changes wait for it"},
		Text{"集群无法使用它的 etcd", "$reason", "请检查 $endpoints 上的 etcd；故障切换、锁和变更都在等待它"},
	},
	{
		ClusterUnreadable, status.Warning, Here,
		Text{"The cluster's state can't be trusted or read", "$reason", `see "drover agent logs" on each voter; if versions conflict, run "drover cluster recover" on the director that is right`},
		Text{"集群状态不可信或无法读取", "$reason", `请在每个投票成员上查看 "drover agent logs"；如果版本冲突，请在状态正确的调度器上运行 "drover cluster recover"`},
	},
	{
		ClusterMemberAway, status.Warning, Here,
		Text{"$machine is away from the cluster", "its agent is stopped, or can't reach the voters", `start its agent, or run "drover cluster move" there if its address has changed; if it is gone for good, run "drover cluster remove $machine" on $director`},
		Text{"$machine 与集群失去联系", "它的 agent 已停止，或连不上投票成员", `请启动它的 agent；改过地址的话，在它上面运行 "drover cluster move"；如果它无法恢复，请在 $director 上运行 "drover cluster remove $machine"`},
	},
	{
		ClusterVoterSilent, status.Warning, Here,
		Text{"The voter $machine does not answer", "$reason", `open TCP port $port between the machines, and see "drover agent logs" on $machine`},
		Text{"投票成员 $machine 没有应答", "$reason", `请在各机器之间放通 TCP 端口 $port，并在 $machine 上查看 "drover agent logs"`},
	},
	{
		ClusterEndpointSilent, status.Warning, Here,
		Text{"etcd at $endpoint does not answer", "$reason", "start it, or take it out of the endpoints"},
		Text{"$endpoint 上的 etcd 没有应答", "$reason", "请启动它，或把它从 endpoints 中去掉"},
	},
	{
		ClusterVotersChanging, status.Warning, Here,
		Text{"The cluster's voters are changing", "it has $have and needs $want", `if this lasts, see "drover agent logs" on $director`},
		Text{"集群正在调整投票成员", "现有 $have 个，需要 $want 个", `如果一直如此，请在 $director 上查看 "drover agent logs"`},
	},
	{
		ClusterAlarm, status.Warning, Here,
		Text{"etcd has raised an alarm", "$reason", `free disk space on the voters; if the alarm stays, run "drover cluster restore" on $director`},
		Text{"etcd 发出了告警", "$reason", `请释放投票成员的磁盘空间；如果告警仍在，请在 $director 上运行 "drover cluster restore"`},
	},
	{
		ClusterEtcdAlarm, status.Warning, Here,
		Text{"Your etcd has raised an alarm", "$reason; failover, locks and changes wait", `for NOSPACE, run etcdctl's "compact", "defrag" and "alarm disarm", and set etcd's --auto-compaction-retention`},
		Text{"你的 etcd 发出了告警", "$reason；故障切换、锁和变更都在等待", `如果是 NOSPACE，请依次运行 etcdctl 的 "compact"、"defrag" 和 "alarm disarm"，并为 etcd 设置 --auto-compaction-retention`},
	},
	{
		ClusterMemberFails, status.Warning, Here,
		Text{"$machine can't $task", "$reason", `see "drover agent logs" on $machine`},
		Text{"$machine 的集群任务失败（$task）", "$reason", `请在 $machine 上查看 "drover agent logs"`},
	},
	{
		ClusterCertificate, status.Warning, Here,
		Text{"The cluster certificate of $machine is not renewed", "it ends on $date", "check that $machine reaches a director's cluster port, and that their clocks agree"},
		Text{"$machine 的集群证书没有续期", "有效期至 $date", "请确认 $machine 能连上调度器的集群端口，且两边时钟一致"},
	},
	{
		ClusterPaused, status.Warning, Here,
		Text{"The cluster is paused", "nothing fails over by itself", `run "drover cluster resume" on $director`},
		Text{"集群已暂停", "不会自动进行故障切换", `请在 $director 上运行 "drover cluster resume"`},
	},
	{
		ClusterNeedsWitness, status.Notice, Here,
		Text{"Two machines need a third as witness", "only $machine votes, so nothing fails over when it dies", `run "drover cluster token --role witness" on $director, and join any small machine`},
		Text{"两台机器还需要第三台作为见证节点", "只有 $machine 参与投票，它宕机时无法自动切换", `请在 $director 上运行 "drover cluster token --role witness"，再让任意一台小机器加入`},
	},
	{
		ClusterSlowDisk, status.Notice, Here,
		Text{"The voter $machine has a slow disk", "fsync takes $time, which can cost etcd its leader", "put its cluster folder on a faster disk"},
		Text{"投票成员 $machine 的磁盘太慢", "fsync 耗时 $time，可能导致 etcd 丢失 leader", "请把它的集群目录放到更快的磁盘上"},
	},
}
