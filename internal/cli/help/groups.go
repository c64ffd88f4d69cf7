package help

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/cmdtree"
)

// A commandGroup is a heading in the help, and the names of the commands below it.
type commandGroup struct{ title, commands string }

// everydayGroups are the commands that `drover --help` shows. They must fit one screen.
var everydayGroups = []commandGroup{
	{"Get started", "demo lab deploy"},
	{"Balance the load", "config director ipvsadm proxy agent"},
	{"Look after the site", "status doctor server console"},
}

// commandGroups sorts `drover help all` by task. A command that is in no group comes last, under "Additional Commands".
var commandGroups = []commandGroup{
	{"Try it on this machine", "demo lab"},
	{"Set up a whole site over SSH", "deploy"},
	{"Run a director from a keepalived.conf", "api config director genhash migrate plan reload"},
	{"Dispatch requests by content", "proxy"},
	{"Set up services by hand", "acl datapath ipvsadm mark restore save timeouts tune"},
	{"Join machines into a cluster", "cluster"},
	{"See how the site is doing", "bfd changes checks console dns doctor load logs machines ready status sync vrrp"},
	{"Take a machine out, and bring it back", "bgp drain failover server slowstart"},
	{"Find out what happens to packets", "audit capture explain incident trace"},
	{"Run the real servers", "agent backup files lock locks mariadb realserver"},
}

func groupCommands(root *cobra.Command) {
	for _, group := range commandGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title + ":"})
		for _, cmd := range root.Commands() {
			if slices.Contains(strings.Fields(group.commands), cmd.Name()) {
				cmd.GroupID = group.title
			}
		}
	}
}

// everydayHelp returns the text of `drover --help`.
func everydayHelp(root *cobra.Command) string {
	text := root.Short + "\nUsage: drover COMMAND [ARGUMENT...]\n"
	for _, group := range everydayGroups {
		text += "\n" + group.title + ":\n"
		for name := range strings.FieldsSeq(group.commands) {
			text += fmt.Sprintf("  %-9s %s\n", name, cmdtree.Child(root, name).Short)
		}
	}

	return text + "\n" + `"drover help all" lists every command. "drover help COMMAND" explains one.` + "\n"
}
