package convert

import (
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/convert/samples"
	"github.com/drover-lvs/drover/test/tier"
)

func TestSlowPeersConfirmSamples(t *testing.T) {
	tier.Slow(t)

	startServers(t)
	folder := samples.Folder(t)
	for _, s := range samples.Nginx {
		t.Run("nginx/"+s.Name, func(t *testing.T) { confirm(t, s, peerFile{"nginx", s.Nginx(), folder, nil}) })
	}

	for _, s := range samples.HAProxy {
		t.Run("haproxy/"+s.Name, func(t *testing.T) { confirm(t, s, peerFile{"haproxy", s.HAProxy(), folder, samples.Variables}) })
	}
}

func confirm(t *testing.T, s samples.Sample, file peerFile) {
	_, refusal := file.start(t)
	if s.Verdict == samples.Invalid && refusal == nil || s.Verdict == samples.Whole && refusal != nil {
		t.Fatalf("the sample is %s, but the peer says: %v", s.Verdict, refusal)
	} else if refusal != nil || s.Verdict == samples.Doubtful {
		return
	}

	if imported, whole, _ := printed(file.read()); whole {
		checked(t, imported)
	}

	for path := range strings.FieldsSeq(samples.Paths) {
		status := send(t, request{Method: "GET", Host: "one.example", URI: path}).Status
		want := slices.Contains(strings.Fields(s.Want), path)
		if status >= 400 && !want || status < 400 && want && s.Verdict == samples.Whole {
			t.Errorf("%s gets %d", path, status)
		}
	}
}
