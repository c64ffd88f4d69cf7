package labcmd

import (
	"bytes"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/clitest"
	"github.com/drover-lvs/drover/test/must"
)

func TestPrintTally(t *testing.T) {
	answers := []lab.Answer{
		{Server: "rs2", Code: "200"},
		{Server: "rs1", Code: "200"},
		{Server: "rs2", Code: "200"},
		{Code: "000", Error: "(7) refused"},
		{Server: "rs1", Code: "404"},
	}

	var out bytes.Buffer
	must.NoError(t, printTally(&out, lab.Count(answers), 2))
	clitest.Equal(t, "table", "\n  server  answers\n     rs1        1\n     rs2        2\n  failed        2\n", out.String())
}
