package doctorcmd

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/checkup"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/ipvs"
)

const (
	// Timeout bounds the examination of a machine.
	Timeout = examine.Timeout + 500*time.Millisecond

	snapshotTimeout = 3 * time.Second
)

// examineMachine examines this machine in each role that it has. If it has none, the error exits
// with doctorNotExamined.
func examineMachine(ctx context.Context, f *doctorFlags) (*examine.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()

	r, err := examineDirector(ctx, f)
	if err != nil {
		return nil, &exit.Error{Status: doctorNotExamined, Err: err}
	}
	if len(r.Roles) == 0 && len(f.server.VIPs) > 0 {
		r = stoppedDirector(ctx, f, r)
	}

	server := f.server
	server.Guess = len(r.Roles) == 0

	if AdministersNetwork() {
		err = checkup.Examine(ctx, r, server)
	} else if len(server.VIPs) > 0 {
		err = f.needsRoot()
	}

	if file := examine.DefaultFile(); err == nil && len(r.Roles) == 0 && file != "" {
		err = examine.Director(ctx, r, examine.Options{File: file, ID: f.id})
	}

	r.Finish()
	if err == nil && len(r.Roles) == 0 && !r.Wrong() {
		err = f.nothingFound(ipvs.Loaded(), r.NotExamined)
	}
	if err != nil {
		return nil, &exit.Error{Status: doctorNotExamined, Err: err}
	}

	return r, nil
}

// stoppedDirector returns the report on the default keepalived.conf if that file directs one of the VIPs of --vip, so
// that a director whose daemon is stopped is not taken for a real server. Otherwise it returns r.
func stoppedDirector(ctx context.Context, f *doctorFlags, r *examine.Report) *examine.Report {
	own := examine.NewReport()
	file := examine.DefaultFile()
	if file != "" && examine.Director(ctx, own, examine.Options{File: file, ID: f.id}) == nil {
		for _, vip := range f.server.VIPs {
			if serves, directs := own.Directs[vip.Addr().String()]; directs && !serves {
				return own
			}
		}
	}

	return r
}

// examineDirector has a running Drover director examine itself, because only it knows the configuration in force. In
// all other cases, and with a director that is too old for that, this process does the work.
func examineDirector(ctx context.Context, f *doctorFlags) (*examine.Report, error) {
	if f.request != "" {
		return examineWithRequest(ctx, f.request)
	}

	r := examine.NewReport()
	o := examine.Options{File: f.file, ID: f.id}
	var unreachable error
	if client, err := local.Director(); err == nil { // it fails on kernels that are too old for a director
		soon, cancel := context.WithTimeout(ctx, snapshotTimeout)
		defer cancel()

		if snapshot, err := client.Status(soon); err == nil {
			o.Snapshot = snapshot
		} else if !errors.Is(err, api.ErrNotRunning) {
			unreachable = err
		}

		if o.Snapshot != nil && f.file == "" {
			if own, err := client.Doctor(ctx); err == nil {
				return own, nil
			} else if ctx.Err() != nil { // no time is left to do the work here
				r.Roles = append(r.Roles, examine.DroverDirector)
				r.Add(problem.Incomplete, status.Values{
					"reason":                     "the director has not answered in time",
					"reason" + problem.InChinese: "调度器没有及时响应",
				})
				return r, nil
			}
		}
	}

	if !AdministersNetwork() {
		return nil, f.needsRoot()
	}

	if unreachable != nil {
		r.Add(problem.Incomplete, status.Values{
			"reason":                     "the director does not answer: " + unreachable.Error(),
			"reason" + problem.InChinese: "调度器没有响应：" + unreachable.Error(),
		})
	}

	return r, examine.Director(ctx, r, o)
}

// AdministersNetwork reports whether the process may read the tables and send probes.
func AdministersNetwork() bool {
	const needed = 1<<unix.CAP_NET_ADMIN | 1<<unix.CAP_NET_RAW
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return err == nil && sets[0].Effective&needed == needed
}

func (f *doctorFlags) needsRoot() error {
	if f.chinese {
		return errors.New("未做任何检查：诊断需要 root 权限，请使用 sudo")
	}
	return errors.New("nothing was examined: the doctor needs root; try sudo")
}

// nothingFound explains why the machine looks like neither a director nor a real server. loaded says whether the
// kernel has ip_vs, and skipped lists what the doctor has left out.
func (f *doctorFlags) nothingFound(loaded bool, skipped []examine.Note) error {
	english := `/proc/net/ip_vs is missing, so the ip_vs module is not loaded. ipvsadm and
  keepalived need it, and "modprobe ip_vs" loads it. Drover does not need it.`
	chinese := `没有 /proc/net/ip_vs，说明 ip_vs 模块未加载。ipvsadm 和 keepalived 需要它，
  可用 "modprobe ip_vs" 加载；Drover 不需要它。`
	if loaded {
		english = `/proc/net/ip_vs is empty: the module is loaded, but this network namespace
  has no service. Start keepalived, or add one with ipvsadm.`
		chinese = `/proc/net/ip_vs 是空的：模块已加载，但当前网络命名空间里没有服务。
  请启动 keepalived，或用 ipvsadm 添加服务。`
	}

	if len(skipped) > 0 {
		english = "Left out: " + skipped[0].Text + "."
		chinese = "已跳过：" + skipped[0].Chinese + "。"
	}

	if f.chinese {
		return errors.New("未做任何检查：本机没有服务，没有调度器进程，也没有 VIP。\n  " + chinese +
			"\n  如果本机是真实服务器，请运行 \"drover doctor --vip VIP:PORT\"。")
	}

	return errors.New("nothing was examined: this machine has no service, director or VIP.\n  " + english +
		"\n  On a real server, run \"drover doctor --vip VIP:PORT\".")
}
