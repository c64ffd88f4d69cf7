package mariadb

import "testing"

func TestSkips(t *testing.T) {
	type rules = map[string][]string

	for name, c := range map[string]struct {
		rules       rules
		table, want string
	}{
		"no filter":                {nil, "", ""},
		"the database is listed":   {rules{"replicate_do_db": {"crm", "my_shop"}}, "", ""},
		"another one is listed":    {rules{"replicate_do_db": {"crm"}}, "orders", "replicate_do_db"},
		"it is ignored":            {rules{"replicate_ignore_db": {"my_shop"}}, "", "replicate_ignore_db"},
		"it has another name":      {rules{"replicate_rewrite_db": {"shop->my_shop"}}, "", "replicate_rewrite_db"},
		"a pattern has all tables": {rules{"replicate_wild_do_table": {`my\_shop.%`}}, "", ""},
		"a pattern has some":       {rules{"replicate_wild_do_table": {"my%.ord%"}}, "", "replicate_wild_do_table"},
		"a pattern has the table":  {rules{"replicate_wild_do_table": {"my%.ord_rs"}}, "orders", ""},
		"one table is ignored":     {rules{"replicate_ignore_table": {"my_shop.cache"}}, "", "replicate_ignore_table"},
		"another table is ignored": {rules{"replicate_ignore_table": {"my_shop.cache"}}, "orders", ""},
		"a name beats a pattern":   {rules{"replicate_do_table": {"my_shop.orders"}, "replicate_wild_ignore_table": {"%.%"}}, "orders", ""},
	} {
		if got := (Filters{Replicate: c.rules}).Skips("my_shop", c.table); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
