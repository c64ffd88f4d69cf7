package schemas

import (
	"cmp"
	"fmt"
	"strings"
)

// A family is column types with the values that are hard to copy. The server cuts a value to fit.
type family struct {
	types, values string // between bars
	text          bool
}

const (
	integers = "0|1|-1|127|-128|18446744073709551615|-9223372036854775808"
	reals    = "0|0.1|16777217|1.2345678|-3.4028234e38|1e-45|1.7976931348623157e308|5e-324|99999999999999999999.999999999999999999999999999999"
	texts    = `''|' a '|'\0\n\r\t\Z\\'|'''"?'|'é羊'|'🐑'|'NULL'|'\\N'|REPEAT('xé', 9000)`
	shapes   = "POINT(0.1, 1e300)|ST_GeomFromText('POINT(1 2)', 4326)"
)

var families = []family{
	{"TINYINT|SMALLINT UNSIGNED|MEDIUMINT|INT(4) ZEROFILL|BIGINT|BIGINT UNSIGNED|BOOL", integers, false},
	{"BIT(1)|BIT(13)|BIT(64)", integers, false},
	{"FLOAT|FLOAT(9,3)|DOUBLE|DOUBLE(30,10) UNSIGNED|DECIMAL(65,30)|DECIMAL(3)", reals, false},
	{"DATE|DATETIME|DATETIME(6)|TIMESTAMP|TIMESTAMP(3)", "0|'2024-02-31'|'2024-00-00'|'1970-01-01 00:00:01'|'2038-01-19 03:14:07.999'|'9999-12-31 23:59:59'", false},
	{"TIME|TIME(6)", "0|'-838:59:59'|'-00:00:00.000001'", false},
	{"YEAR", "0|1901|2000|2155", false},
	{"CHAR(0)|CHAR(5)|VARCHAR(30)|VARCHAR(300)|VARCHAR(30) COMPRESSED", texts, true},
	{"TINYTEXT|TEXT|MEDIUMTEXT|LONGTEXT", texts, true},
	{"BINARY(3)|VARBINARY(20)|TINYBLOB|BLOB|MEDIUMBLOB|LONGBLOB|BLOB COMPRESSED", "''|x'00'|x'ff5c27'|x'bf27'|REPEAT(x'80', 70000)", false},
	{`ENUM('b', 'a', '2', '')|ENUM('it''s', 'a\\b', 'é')|SET('a', '1', 'x y')`, "0|1|2|3|4", true},
	{"ENUM('🐑', '🐄', '?') CHARSET utf8mb4 COLLATE utf8mb4_bin|SET(x'ff', x'fe') CHARSET binary", "1|2|3", false},
	{"JSON", `'null'|'{"b": [1.0, 18446744073709551615], "a": "🐑\\u0000"}'|JSON_ARRAY(1.50, 0.1e0+0.2e0, 7.038531e-26, 91.31746938524051e0)|JSON_OBJECT('d', DATE'2020-01-02', 'n', 1.5, 'all', JSON_ARRAY(JSON_OBJECT('t', TIME'-23:00:01', 'long', CAST('-100:00:01' AS TIME)), CAST(3 AS DECIMAL), TIMESTAMP'2020-01-02 03:04:05.6'))`, false},
	{"GEOMETRY|POINT|POINT SRID 4326|POINT REF_SYSTEM_ID=4326", shapes, false},
	{"LINESTRING", "LINESTRING(POINT(0, 0), POINT(1, 1))", false},
	{"POLYGON", "ST_GeomFromText('POLYGON((0 0,0 1,1 1,0 0))')", false},
	{"MULTIPOINT|GEOMETRYCOLLECTION", "MULTIPOINT(POINT(1, 2))", false},
	{"MULTILINESTRING", "ST_GeomFromText('MULTILINESTRING((0 0,1 1))')", false},
	{"MULTIPOLYGON", "ST_GeomFromText('MULTIPOLYGON(((0 0,0 1,1 1,0 0)))')", false},
	{"INET4|INET6", "'192.0.2.1'|'::ffff:192.0.2.1'|'2001:db8::'", false},
	{"UUID", "'123e4567-e89b-12d3-a456-426655440000'|'018f0000-0000-7000-8000-000000000001'", false},
	{"VECTOR(1)", "x'cdcccc3d'|x'00000080'", false},
}

// extras go after a table's columns, and tails after its parenthesis. COL is its first column after id.
var (
	keys   = []string{"", ", PRIMARY KEY (id)", ", PRIMARY KEY (id DESC)", ", PRIMARY KEY (COL, id)", ", PRIMARY KEY (id, COL(2))", ", UNIQUE (COL)", ", UNIQUE (id) USING HASH"}
	extras = []string{
		", g BIGINT AS (id*2) VIRTUAL, KEY (g)", ", g TEXT AS (CONCAT(id, 'é')) STORED", ", g INT AS (LENGTH(COL)) STORED INVISIBLE", ", CHECK (id<>77)",
		", CONSTRAINT CHECK (id<0) NOT ENFORCED", ", KEY (COL) COMMENT 'k'", ", KEY (id) IGNORED", ", KEY (id) INVISIBLE", ", KEY ((id+1))",
		", a INT AUTO_INCREMENT UNIQUE", ", t TIMESTAMP(6) DEFAULT NOW(6) ON UPDATE NOW(6)", ", e TEXT DEFAULT (CONCAT('é', id))",
		", s DATE DEFAULT '2020-01-01', e DATE DEFAULT '2021-01-01', PERIOD FOR p (s, e), UNIQUE (id, p WITHOUT OVERLAPS)",
		", w INT WITH SYSTEM VERSIONING",
		", w INT WITH SYSTEM VERSIONING, s TIMESTAMP(6) AS ROW START INVISIBLE, e TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)",
	}
	tails = []string{
		"ROW_FORMAT=REDUNDANT", "ROW_FORMAT=COMPRESSED KEY_BLOCK_SIZE=8", "PAGE_COMPRESSED=1", "COMMENT='it''s é\\n'", "CHECKSUM=1 STATS_PERSISTENT=0",
		"WITH SYSTEM VERSIONING", "WITH SYSTEM VERSIONING PARTITION BY SYSTEM_TIME LIMIT 100", "WITH SYSTEM VERSIONING PARTITION BY SYSTEM_TIME INTERVAL 1 YEAR AUTO",
		"PARTITION BY HASH (id) PARTITIONS 2", "PARTITION BY LINEAR KEY (id) PARTITIONS 2",
		"PARTITION BY LIST COLUMNS (id) (PARTITION a VALUES IN (0, 1, 2), PARTITION b VALUES IN (3, 4, 5, 6, 7))",
		"PARTITION BY RANGE (id) SUBPARTITION BY KEY (id) (PARTITION a VALUES LESS THAN (2), PARTITION b VALUES LESS THAN MAXVALUE)",
	}
)

// table tries to make one table with rows, and reports whether the server has accepted it.
func (g *Generator) table() bool {
	name := g.name()
	engine := cmp.Or(g.sometimes(2, g.engines...), "InnoDB")
	features := []string{g.pick(keys...), g.sometimes(2, extras...), g.sometimes(2, tails...), engine}
	if engine == "CSV" || engine == "ARCHIVE" {
		features[0] = ""
	}
	if engine != "InnoDB" && strings.Contains(quote(g.Databases[len(g.Databases)-1])+"."+name, "``") { // mariadb-backup and MySQL's clone fail on it
		return false
	}

	var names, definitions []string
	var values [][]string
	for range 1 + g.IntN(5) {
		f := families[g.IntN(len(families))]
		column := g.name()
		dataType := g.pick(strings.Split(f.types, "|")...)
		choices := strings.Split(f.values, "|")

		features = append(features, dataType)
		if f.text {
			dataType += " " + g.sometimes(2, g.charsets...)
		}

		dataType += g.sometimes(4, " DEFAULT "+g.pick(choices...)) + g.sometimes(8, " INVISIBLE", " COMMENT '''羊'")
		if engine == "CSV" || g.IntN(3) == 0 || strings.Contains(features[0], "PRIMARY KEY") && names == nil {
			dataType += " NOT NULL"
		} else {
			choices = append(choices, "NULL")
		}

		names = append(names, column)
		definitions = append(definitions, column+" "+dataType)
		values = append(values, choices)
	}

	indexes := strings.ReplaceAll(features[0]+features[1], "COL", names[0])
	if !g.try(fmt.Sprintf("CREATE TABLE %s (id INT NOT NULL, %s%s) ENGINE=%s %s", name, strings.Join(definitions, ", "), indexes, engine, features[2]), features...) {
		return false
	}

	for id := range g.IntN(8) {
		row := fmt.Sprint(id)
		for _, choices := range values {
			row += ", " + g.pick(choices...)
		}
		g.try("INSERT INTO " + name + " (id, " + strings.Join(names, ", ") + ") VALUES (" + row + ")")
	}

	g.try("UPDATE " + name + " SET id=7 WHERE id=1")
	g.try("DELETE FROM " + name + " WHERE id=2")

	if g.IntN(6) == 0 {
		g.try("ALTER TABLE "+name+" ADD later INT NOT NULL DEFAULT 3 FIRST", "ADD COLUMN")
	}

	return true
}
