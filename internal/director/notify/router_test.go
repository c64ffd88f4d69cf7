package notify

import (
	"bufio"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// TestVirtualRouter: a state change runs that state's script with its configured arguments, and the
// notify script with the details. It also sends a mail, and writes to the VRRP and general FIFOs
// but not the LVS one.
func TestVirtualRouter(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	out := filepath.Join(folder, "out")
	shell := func(name string) *syntax.Script {
		return &syntax.Script{Command: []string{"/bin/sh", "-c", `echo "$0 $*" >> ` + out, name}, User: must.UserName()}
	}
	fifo := func(name string) *config.FIFO { return &config.FIFO{Path: filepath.Join(folder, name)} }
	address, messages := mailServer(t, "")
	c := mailConfig(address)
	c.Global.NotifyFIFO = fifo("all")
	c.Global.VRRPNotifyFIFO = fifo("vrrp")
	c.Global.LVSNotifyFIFO = fifo("lvs")

	n, _ := newNotifier(c)
	in := &vrrpconf.Instance{Name: "VI_1", Notify: vrrpconf.Notify{Any: shell("any"), Master: shell("master"), Fault: shell("fault"), LowerPriority: shell("lower"), Deleted: shell("deleted")}, SMTPAlert: true}
	group := &vrrpconf.SyncGroup{Name: "VG", Notify: vrrpconf.Notify{Any: shell("group")}}
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	n.Emit(status.Event{Kind: status.KindVRRP, State: "MASTER", Instance: "VI_1", Priority: 150, Time: at, Message: "(VI_1) Entering MASTER STATE", Origin: status.Origin{Instance: in}})
	n.Emit(status.Event{Kind: status.KindVRRPGroup, State: "MASTER", Instance: "VG", Time: at, Origin: status.Origin{Group: group}})
	n.Emit(status.Event{Kind: status.KindVRRPNews, State: "MASTER_RX_LOWER_PRI", Instance: "VI_1", Priority: 150, Origin: status.Origin{Instance: in}})
	n.Emit(status.Event{Kind: status.KindVRRPNews, State: "MASTER_PRIORITY", Instance: "VI_1", Priority: 140, Origin: status.Origin{Instance: in}})
	in.Notify.Priority = true
	n.Emit(status.Event{Kind: status.KindVRRPNews, State: "BACKUP_PRIORITY", Instance: "VI_1", Priority: 130, Origin: status.Origin{Instance: in}})
	n.Emit(status.Event{Kind: status.KindVRRP, State: "DELETED", Instance: "VI_1", Priority: 130, Origin: status.Origin{Instance: in}})
	n.Emit(event("DOWN", nil, nil))
	n.Emit(status.Event{Kind: status.KindVRRPAlarm, State: "SPLIT_BRAIN", Instance: "VI_1", Time: at, Message: "(VI_1) ALARM: two are MASTER", Reason: "look", Origin: status.Origin{Instance: in}})

	for name, want := range map[string]string{
		"all": "INSTANCE \"VI_1\" MASTER 150\nGROUP \"VG\" MASTER 0\nINSTANCE \"VI_1\" MASTER_RX_LOWER_PRI 150\nINSTANCE \"VI_1\" BACKUP_PRIORITY 130\nINSTANCE \"VI_1\" DELETED 130\nRS [198.51.100.11]:tcp:80 [192.0.2.1]:tcp:80 DOWN\n", "vrrp": "INSTANCE \"VI_1\" MASTER 150\nGROUP \"VG\" MASTER 0\nINSTANCE \"VI_1\" MASTER_RX_LOWER_PRI 150\nINSTANCE \"VI_1\" BACKUP_PRIORITY 130\nINSTANCE \"VI_1\" DELETED 130\n",
		"lvs": "RS [198.51.100.11]:tcp:80 [192.0.2.1]:tcp:80 DOWN\n",
	} {
		pipe, err := os.Open(filepath.Join(folder, name))
		must.NoError(t, err)
		defer pipe.Close()

		lines := bufio.NewReader(pipe)
		var got strings.Builder
		for range strings.Count(want, "\n") {
			line, err := lines.ReadString('\n')
			must.NoError(t, err)
			got.WriteString(line)
		}

		if diff := cmp.Diff(want, got.String()); diff != "" {
			t.Errorf("pipe %s (-want +got):\n%s", name, diff)
		}
	}

	n.Close(time.Minute)
	ran, err := os.ReadFile(out)
	must.NoError(t, err)

	const ofGroup = "group GROUP VG MASTER 0\n" // runs concurrently with the instance's scripts
	if !strings.Contains(string(ran), ofGroup) {
		t.Errorf("the group's program has not run:\n%s", ran)
	}

	ofInstance := strings.Replace(string(ran), ofGroup, "", 1)
	if diff := cmp.Diff("master \nany INSTANCE VI_1 MASTER 150\nlower \ndeleted \nany INSTANCE VI_1 DELETED 130\n", ofInstance); diff != "" {
		t.Errorf("programs (-want +got):\n%s", diff)
	}
	if len(messages) != 3 {
		t.Fatalf("%d mails, want 3", len(messages))
	}
	if mail := <-messages; !strings.Contains(mail, "VRRP Instance VI_1 - Entering MASTER state\r\n") {
		t.Errorf("the mail says:\n%s", mail)
	}

	<-messages // the mail for DELETED
	mail := <-messages
	if !strings.Contains(mail, "VRRP Instance VI_1 - SPLIT_BRAIN\r\n") || !strings.Contains(mail, "two are MASTER <=\r\nlook\r\n") {
		t.Errorf("the mail of an alarm says:\n%s", mail)
	}
}
