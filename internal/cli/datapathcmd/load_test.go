package datapathcmd

import (
	"testing"

	"github.com/drover-lvs/drover/test/clitest"
	"github.com/drover-lvs/drover/test/must"
)

func TestInterfaceFlag(t *testing.T) {
	for value, want := range map[string][]string{
		"":          nil,
		"eth0,eth1": {"eth0", "eth1"},
		"e1\ne2,e3": {"e1", "e2", "e3"},
		`"a,b",c`:   {"a,b", "c"},
		`a"b`:       {`a"b`},
	} {
		flags := loadFlags{interfaces: []string{value}}
		options, err := flags.options()
		must.NoError(t, err)
		clitest.Equal(t, value, want, options.Interfaces)
	}
}

func TestEmptyInterfaceMovesNoHook(t *testing.T) {
	flags := loadFlags{interfaces: []string{""}, hook: hookFlags{hook: "xdp"}}
	if options, err := flags.options(); err == nil {
		t.Errorf("it would load with %+v", options)
	}
}
