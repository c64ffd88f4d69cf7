package examine

import (
	"net/netip"
	"strconv"
	"testing"

	"github.com/drover-lvs/drover/internal/doctor"
)

func TestGaps(t *testing.T) {
	var gaps []doctor.Gap
	for i := range 13 {
		gaps = append(gaps, doctor.Gap{English: strconv.Itoa(i), Server: netip.AddrFrom4([4]byte{192, 0, 2, byte(i)})})
	}

	r := NewReport()
	r.addGaps(gaps)
	r.Finish()
	if r.Wrong() || len(r.NotExamined) != 11 || r.NotExamined[10] != (Note{"and 3 more real servers", "还有 3 台真实服务器"}) {
		t.Errorf("level %s, notes %v", r.Level, r.NotExamined)
	}

	r.addGaps([]doctor.Gap{{English: "too many", Unfinished: true}})
	r.Finish()
	if !r.Wrong() {
		t.Error("an unfinished examination counts as healthy")
	}
}
