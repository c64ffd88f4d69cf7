package checkup

import (
	"fmt"
	"testing"
)

func TestParseSCTPListeners(t *testing.T) {
	const table = ` ENDPT     SOCK   STY SST HBKT LPORT   UID INODE LADDRS
       0        0 2   10  28   3868      0 12345 192.0.2.100 2001:0db8:0000:0000:0000:0000:0000:0100 
       0        0 2   7   29   3869      0 12346 192.0.2.100 
`

	if got, want := fmt.Sprint(parseSCTPListeners(table)), "[192.0.2.100:3868 [2001:db8::100]:3868]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
