package dump

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/configtest"
)

func TestStartupScripts(t *testing.T) {
	t.Parallel()

	c, _ := configtest.Load(t, "instance a\nglobal_defs {\nstartup_script_timeout 3\nstartup_script \"/bin/true a\" root\nshutdown_script /bin/false root\nno_checker_emails\n}")
	p := &c.Global.Process
	if p.Startup.Timeout() != 3*time.Second || p.Shutdown.Timeout() != 10*time.Second || c.Global.SMTPAlertChecker != nil {
		t.Errorf("got %+v", c.Global)
	}

	var keywords []string
	for _, e := range c.NewEffects() {
		keywords = append(keywords, e.Keyword)
	}

	if diff := cmp.Diff([]string{"instance", "startup_script", "shutdown_script", "no_checker_emails"}, keywords); diff != "" {
		t.Errorf("new effects (-want +got):\n%s", diff)
	}

	var text strings.Builder
	if err := errors.Join(Global(&text, c), c.WriteText(&text)); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{
		" Instance name = a\n", " Startup script = '/bin/true' 'a', uid:gid 0:0, timeout 3\n", " Shutdown script = '/bin/false', uid:gid 0:0 timeout 10\n", "shutdown script timeout  10 s",
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("no %q in:\n%s", want, &text)
		}
	}
}
