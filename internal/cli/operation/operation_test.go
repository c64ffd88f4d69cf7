package operation

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath"
)

func TestNotLoaded(t *testing.T) {
	err := ExplainNotLoaded(datapath.ErrNotLoaded)
	if !errors.Is(err, datapath.ErrNotLoaded) || !strings.Contains(err.Error(), "drover datapath load") {
		t.Errorf("error %v", err)
	}
	if other := io.ErrUnexpectedEOF; ExplainNotLoaded(other) != other {
		t.Error("another error is changed")
	}
}
