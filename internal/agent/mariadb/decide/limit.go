package decide

import (
	"fmt"
	"strings"
	"time"
)

// A Limit allows Count automatic failovers within Period.
type Limit struct {
	Count  int
	Period time.Duration
}

// String returns the limit as drover.conf spells it.
func (l Limit) String() string {
	period := l.Period.String()
	if strings.HasSuffix(period, "m0s") {
		period = strings.TrimSuffix(period, "0s")
	}
	if strings.HasSuffix(period, "h0m") {
		period = strings.TrimSuffix(period, "0m")
	}

	return fmt.Sprint(l.Count, " ", period)
}

// Check returns an error if the limit allows no failover after so many recent ones.
func (l Limit) Check(recent int) error {
	if recent < l.Count {
		return nil
	}
	return fmt.Errorf("failover_limit %s is reached", l)
}
