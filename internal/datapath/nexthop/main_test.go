package nexthop

import (
	"os"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/leftover"
)

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }
