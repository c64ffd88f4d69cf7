package rules

import (
	"errors"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

var errNeedsBPF = &active.NeedsBPFError{What: "it needs"}

// A withoutRules refuses what ip_vs refuses. It has no Commit, so a restore that gets there panics.
type withoutRules struct{ active.Table }

func (withoutRules) Begin() error                           { return nil }
func (withoutRules) Flush() error                           { return nil }
func (withoutRules) SetTimeouts(lvs.Timeouts) error         { return nil }
func (withoutRules) ResetTunes() error                      { return nil }
func (withoutRules) CheckStandby() error                    { return errNeedsBPF }
func (withoutRules) CheckMarks([]lvs.MarkRule) error        { return errNeedsBPF }
func (withoutRules) CheckAccessLimit(lvs.AccessLimit) error { return errNeedsBPF }

func (withoutRules) PrepareAccessRules(rules []lvs.AccessRule) (func() error, error) {
	if len(rules) > 0 {
		return nil, errNeedsBPF
	}
	return func() error { return nil }, nil
}

func TestRestoreNamesTheLineThatNeedsBPF(t *testing.T) {
	for _, line := range []string{"acl add deny 203.0.113.0/24", "acl limit --rate 5/s --burst 5", "mark add --mark 1 --dst 192.0.2.100"} {
		s, err := ReadSaved("f", strings.NewReader("\ufeff"+Defaults+"\r\n"+line+"\r\n"+Defaults))
		if err != nil {
			t.Fatal(err)
		}

		err = (&restoration{table: withoutRules{}, saved: s}).run(s.lines)
		if !errors.Is(err, errNeedsBPF) || !strings.HasPrefix(err.Error(), "f:2: ") {
			t.Errorf("%s: got %v, want a NeedsBPFError for f:2", line, err)
		}
	}
}

func TestRestoreRecognizesIpvsadmSave(t *testing.T) {
	_, err := ReadSaved("", strings.NewReader("-A -t 192.0.2.100:80 -s rr\n"))
	if err == nil || !strings.Contains(err.Error(), "drover ipvsadm -R") {
		t.Errorf("got %v, want the command that reads it", err)
	}
}
