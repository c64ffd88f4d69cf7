package twin

import (
	"slices"
	"strings"
)

// A File is a keepalived.conf as a list of paths, one for each line:
// "vrrp_instance V1 > priority 100". Blocks exist only through their lines, so any part of a File
// has balanced braces.
type File []string

const within = " > "

// parseFile reads what String writes.
func parseFile(lines []string) File {
	var f File
	var open []string
	for _, line := range lines {
		line = strings.TrimSpace(line)
		if head, ok := strings.CutSuffix(line, " {"); ok {
			open = append(open, head)
		} else if line == "}" && len(open) > 0 {
			open = open[:len(open)-1]
		} else {
			f = append(f, strings.Join(append(slices.Clone(open), line), within))
		}
	}

	return f
}

// String returns the file's text.
func (f File) String() string {
	var out strings.Builder
	for _, head := range f.heads("") {
		if inner := f.block(head); len(inner) > 0 {
			out.WriteString(head + " {\n" + indent(inner.String()) + "}\n")
		} else {
			out.WriteString(head + "\n")
		}
	}

	return out.String()
}

func indent(text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		out.WriteString("  " + line)
	}
	return out.String()
}

// heads returns the outermost lines and block heads that begin with prefix.
func (f File) heads(prefix string) []string {
	var heads []string
	for _, path := range f {
		head, _, _ := strings.Cut(path, within)
		if strings.HasPrefix(head, prefix) && !slices.Contains(heads, head) {
			heads = append(heads, head)
		}
	}

	return heads
}

// block returns the content of a block.
func (f File) block(head string) File {
	var inner File
	for _, path := range f {
		if rest, ok := strings.CutPrefix(path, head+within); ok {
			inner = append(inner, rest)
		}
	}

	return inner
}

// value returns the arguments of an outermost keyword, or "".
func (f File) value(keyword string) string {
	for _, line := range f.heads(keyword + " ") {
		return strings.TrimPrefix(line, keyword+" ")
	}
	return ""
}

// instances returns the names of the vrrp_instances.
func (f File) instances() []string {
	names := f.heads("vrrp_instance ")
	for i := range names {
		names[i] = strings.TrimPrefix(names[i], "vrrp_instance ")
	}
	return names
}

func (f File) instance(name string) File { return f.block("vrrp_instance " + name) }

// withGroup returns the name of an instance's sync group and those of all members, or else the instance's name alone.
func (f File) withGroup(instance string) []string {
	for _, head := range f.heads("vrrp_sync_group ") {
		if members := f.block(head).block("group"); slices.Contains(members, instance) {
			return append([]string{strings.TrimPrefix(head, "vrrp_sync_group ")}, members...)
		}
	}
	return []string{instance}
}

// has reports whether a path contains text.
func (f File) has(text string) bool {
	return slices.ContainsFunc(f, func(path string) bool { return strings.Contains(path, text) })
}

// without returns the file without a line or a block.
func (f File) without(path string) File {
	return slices.DeleteFunc(slices.Clone(f), func(p string) bool {
		return p == path || strings.HasPrefix(p, path+within)
	})
}

// definitions maps each block of references to the keyword that defines what they name.
var definitions = map[string]string{
	"track_script": "vrrp_script",
	"track_file":   "track_file",
	"track_bfd":    "bfd_instance",
	"group":        "vrrp_instance",
}

// reference returns the head of the block that a line refers to, or "".
func reference(path string) string {
	parts := strings.Split(path, within)
	if len(parts) < 3 {
		return ""
	}

	words := strings.Fields(parts[len(parts)-1])
	if keyword := definitions[parts[len(parts)-2]]; keyword != "" {
		return keyword + " " + words[0]
	}

	return ""
}

// resolved returns the file without references to blocks that it lacks, and without sync groups
// that have no member left.
func (f File) resolved() File {
	out := slices.DeleteFunc(slices.Clone(f), func(path string) bool {
		return reference(path) != "" && len(f.block(reference(path))) == 0
	})
	for _, head := range out.heads("vrrp_sync_group ") {
		if len(out.block(head).block("group")) == 0 {
			out = out.without(head)
		}
	}

	return out
}

// peerFile returns the file of another director with the same virtual routers and BFD sessions.
func (f File) peerFile(priority string) File {
	swap := strings.NewReplacer("${NEAR}", "${FAR}", "${FAR}", "${NEAR}")
	var peer File
	for _, head := range f.heads("vrrp_instance ") {
		in := f.block(head)

		// With higher_prio_send_advert, the winner of a split brain always receives an advert of lower priority.
		lines := []string{"interface br-" + in.value("interface"), "priority " + priority, "higher_prio_send_advert true"}
		for _, line := range in {
			switch keyword, rest, _ := strings.Cut(line, " "); keyword {
			case "virtual_router_id", "version", "advert_int", "authentication", "unicast_src_ip", "unicast_peer":
				lines = append(lines, swap.Replace(line))
			case "virtual_ipaddress":
				address, _, _ := strings.Cut(strings.Fields(rest)[1], "/")
				lines = append(lines, keyword+within+address)
			}
		}

		for _, line := range lines {
			peer = append(peer, head+within+line)
		}
	}

	for _, path := range f {
		if strings.HasPrefix(path, "bfd_instance ") {
			peer = append(peer, swap.Replace(path))
		}
	}

	return peer
}
