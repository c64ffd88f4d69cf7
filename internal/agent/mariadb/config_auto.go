package mariadb

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/config/keyword"
)

func readLimit(l *keyword.Line) (decide.Limit, error) {
	if words, err := l.Texts(); err == nil && len(words) == 2 {
		count, err1 := strconv.Atoi(words[0])
		period, err2 := time.ParseDuration(words[1])
		if err1 == nil &&
			err2 == nil &&
			count >= 1 &&
			count <= 1000 &&
			period >= 10*time.Second &&
			period <= 7*24*time.Hour {
			return decide.Limit{Count: count, Period: period}, nil
		}
	}

	return decide.Limit{}, errors.New("expected a count from 1 to 1000 and a period from 10s to 168h, as in: failover_limit 3 30m")
}

// either returns a keyword that takes one of two words. The second sets the field.
func either(name, off, on, help string, at func(*Config) *bool) keyword.Row[Config] {
	return keyword.Of(name, off+"|"+on, help+"; default "+off, func(l *keyword.Line) (bool, error) {
		word, err := l.Text()
		if err != nil || word != off && word != on {
			return false, fmt.Errorf("expected %s or %s", off, on)
		}
		return word == on, nil
	}, at)
}
