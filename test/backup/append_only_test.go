package backup

import (
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

func TestSlowAppendOnlyStore(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	r := s.bySSH()
	program := sharedPath(t, "drover")
	store := func(arguments string) string { return s.sh(program + " backup " + arguments) }

	s.sh(`mkdir repo; sed -i 's|^|restrict,command="` + program + " backup serve " + s.path("repo") + `" |' ` + r.AuthorizedKeys)
	s.encrypt()
	s.lines += "keep_full 1\nidentity " + s.path("key")
	s.sh("echo confidential >srv/www/confidential")
	s.sql("CREATE TABLE shop.confidential SELECT 'confidential' c")

	first := s.run("full").ID
	beforeHistory := mark()
	says(t, store("append-only repo 30d"), "keeps 30 days")
	s.order("confidential")
	same(t, "removed", nil, s.run("full").Removed)
	says(t, s.drover("prune"), "kept: append-only")
	s.order("in an increment")
	same(t, "why it is a full one", "", s.run("incremental").WhyFull)
	says(t, s.drover("verify"), "restore proven")
	s.order("only in the log")

	want := s.dump()
	then := mark()
	s.sql("DROP TABLE shop.orders")
	s.drover("restore", "--table=shop.orders", "--to", then)
	same(t, "the database", want, s.dump())

	// Archives, notes and binary logs are encrypted. The plain records name no file and no table.
	same(t, "plain files", "", s.sh(`find repo/* -type f ! -name '*.json' ! -name SHA256SUMS | xargs grep -L ^age-encryption.org; ! grep -rl confidential repo`))

	login := " -F login/ssh_config -o Port=" + r.port() + " root@" + r.options.Listen.Addr().String()
	s.sh("ssh -n" + login + " touch " + s.path("ran") + "; test ! -e ran")

	for _, request := range []string{"rm " + first + "/backup.json", "get " + s.path("key") + " copy"} {
		says(t, s.sh("! echo "+request+" | sftp -b -"+login+" 2>&1"), "sftp> "+request)
	}

	s.sh("find repo -type f -exec touch -d '31 days ago' {} +")
	says(t, store("rewind repo --into early --to '"+beforeHistory+"'"), "Some may be missing")
	says(t, store("rewind repo --into past --to '"+then+"'"), "past has the files from before")
	says(t, s.drover("prune"), "removed 1 backup")
	s.repository = s.path("past")
	says(t, s.drover("verify", "all", "--depth=hashes"), first)
}
