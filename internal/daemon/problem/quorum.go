package problem

import (
	"fmt"
	"strconv"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// QuorumValues returns the values that say how far a pool is from regaining its quorum. The value margin is a whole
// phrase, so that the sentence is complete without a hysteresis, and with the values of an older director.
func QuorumValues(weight, quorum, hysteresis int) status.Values {
	values := status.Values{"weight": strconv.Itoa(weight), "quorum": strconv.Itoa(quorum), "margin": ""}
	if hysteresis > 0 {
		values["margin"] = fmt.Sprintf(", plus a hysteresis of %d", hysteresis)
		values["margin"+InChinese] = fmt.Sprintf("，还需加上 hysteresis %d", hysteresis)
	}

	return values
}
