package doctorcmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/examine"
)

// mostOfAKind is how many findings of one code the page shows. A site can have hundreds of servers with one mistake.
const mostOfAKind = 5

// A doctorPage prints the doctor's report for people, in English or Chinese. It keeps the first error.
type doctorPage struct {
	p       *ui.Printer
	chinese bool
	err     error
}

func (d *doctorPage) say(english, chinese string) string {
	if d.chinese && chinese != "" {
		return chinese
	}
	return english
}

func (d *doctorPage) blank() { d.err = cmp.Or(d.err, d.p.Printf("\n")) }

func (d *doctorPage) text(s ui.Style, text string) {
	d.labelled(ui.Cell{}, 0, ui.Cell{Text: text, Style: s})
}

// labelled prints a label, and a text that is wrapped at the column indent.
func (d *doctorPage) labelled(label ui.Cell, indent int, text ui.Cell) {
	d.lines(d.p.Labelled(label, indent, text))
}

func (d *doctorPage) lines(lines []string) {
	for _, line := range lines {
		d.err = cmp.Or(d.err, d.p.Printf("%s\n", line))
	}
}

func (d *doctorPage) report(r *examine.Report, fixing bool) {
	d.text(ui.Bold, d.heading(r))
	if scope := d.scope(r); scope != "" {
		d.text(ui.Faint, scope)
	}

	d.requests(r.Requests)
	d.each(r.Findings, d.finding)

	if len(r.Moving) > 0 {
		d.blank()
		d.text(ui.Bold, d.say("On a move to Drover (none of this is a fault today):", "迁移到 Drover 时需要注意（这些目前都不是故障）："))
		d.each(r.Moving, d.moveNote)
	} else if r.Has(examine.IPVS) || r.Has(examine.Keepalived) {
		d.blank()
		d.text(ui.Plain, d.say("Nothing was found that would stop working on a move to Drover.",
			"没有发现迁移到 Drover 后会失效的配置。"))
	}

	d.suggestions(r.Suggestions)

	if len(r.NotExamined) > 0 {
		d.blank()
		d.text(ui.Bold, d.say("Not examined:", "未检查："))
	}

	for _, note := range r.NotExamined {
		d.labelled(ui.Cell{Text: "  -"}, 4, ui.Cell{Text: d.say(note.Text, note.Chinese)})
	}

	d.blank()
	d.summary(r, fixing)
}

var doctorRoles = map[examine.Role][2]string{
	examine.DroverDirector: {"a Drover director", "Drover 调度器"},
	examine.DataPath:       {"Drover's data path", "Drover 数据面"},
	examine.IPVS:           {"ip_vs", "ip_vs"},
	examine.Keepalived:     {"keepalived", "keepalived"},
	examine.FileOnly:       {"a keepalived.conf", "keepalived.conf"},
	examine.RealServer:     {"a real server", "真实服务器"},
}

func (d *doctorPage) heading(r *examine.Report) string {
	var roles []string
	for _, role := range r.Roles {
		roles = append(roles, cmp.Or(d.say(doctorRoles[role][0], doctorRoles[role][1]), string(role)))
	}
	return r.Machine + d.say(": ", "：") + strings.Join(roles, d.say(" and ", "、"))
}

func (d *doctorPage) scope(r *examine.Report) string {
	var parts []string
	for _, c := range []struct {
		n                int
		english, chinese string
	}{{r.Services, "service", "个服务"}, {r.Servers, "real server", "台真实服务器"}, {r.Instances, "VRRP instance", "个 VRRP 实例"}} {
		if c.n > 0 {
			parts = append(parts, d.say(human.Count(c.n, c.english), fmt.Sprintf("%d %s", c.n, c.chinese)))
		}
	}

	for _, vip := range r.VIPs {
		parts = append(parts, "VIP "+vip.String())
	}

	if r.Config != "" {
		parts = append(parts, r.Config)
	}

	return strings.Join(parts, d.say(", ", "，"))
}

// each shows the problems, which are sorted by code, and counts those beyond mostOfAKind.
func (d *doctorPage) each(problems []status.Problem, show func(*status.Problem)) {
	run := 0
	for i := range problems {
		p := &problems[i]
		run++
		if run <= mostOfAKind {
			show(p)
		}

		if i+1 < len(problems) && problems[i+1].Code == p.Code {
			continue
		}

		if more := run - mostOfAKind; more > 0 {
			d.more(more)
		}

		run = 0
	}
}

// more counts the entries that the page leaves out.
func (d *doctorPage) more(n int) {
	d.labelled(ui.Cell{}, 2, ui.Cell{
		Text:  fmt.Sprintf(d.say("and %d more like this; --json lists all", "还有 %d 条同类内容，可用 --json 查看全部"), n),
		Style: ui.Faint,
	})
}

func (d *doctorPage) finding(p *status.Problem) {
	finding := view.Finding{Problem: p, Chinese: d.chinese}

	d.blank()
	d.lines(finding.Lines(d.p))
}

func (d *doctorPage) moveNote(p *status.Problem) {
	w := view.WordsOf(p, d.chinese)
	text := w.What
	if w.Evidence != "" {
		text += d.say(" ("+w.Evidence+")", "（"+w.Evidence+"）")
	}
	if w.Why != "" {
		text += d.say(": ", "：") + w.Why
	}

	d.labelled(ui.Cell{Text: "  -"}, 4, ui.Cell{Text: text + d.say("; ", "；") + w.Advice})
}

func (d *doctorPage) summary(r *examine.Report, fixing bool) {
	if !r.Wrong() {
		if len(r.NotExamined) > 0 {
			d.text(ui.Green, d.say("Nothing is wrong with what was examined.", "已检查的部分未发现问题。"))
		} else {
			d.text(ui.Green, d.say("Nothing is wrong.", "未发现问题。"))
		}

		if note := r.Clients.Note(d.chinese); note != "" {
			d.text(ui.Plain, note)
		}

		return
	}

	n := 0
	for i := range r.Findings {
		if r.Findings[i].Level != status.Notice {
			n++
		}
	}

	text := d.say("Found "+human.Count(n, "problem")+".", fmt.Sprintf("发现 %d 个问题。", n))
	if len(r.Repairs) > 0 && !fixing {
		text += d.say(" Add --fix to see and apply the safe repairs.", "加上 --fix 可以查看并执行安全的修复。")
	}

	d.text(ui.Red, text)
}

func (d *doctorPage) repairs(repairs []examine.Repair) {
	d.blank()
	if len(repairs) == 0 {
		d.text(ui.Plain, d.say("None of this has a repair that is safe without you. Nothing was changed.",
			"这些问题都没有可以自动执行的安全修复。没有做任何修改。"))
		return
	}

	d.text(ui.Bold, d.say("These repairs are safe:", "以下修复是安全的："))
	for _, r := range repairs {
		for _, line := range ui.WrapMixed(`"`+r.Command+`"`, ui.ScreenWidth-2) { // the quotes make it wrap as a command
			d.err = cmp.Or(d.err, d.p.Printf("  %s\n", strings.Trim(line, `"`)))
		}
	}
}
