package ctl

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// column describes one column of a table. If width is 0, the column is two characters wider than its longest
// cell. The last column may have the width ragged.
type column struct {
	title string
	width int
}

// ragged is the width of a last column that is not padded.
const ragged = -1

// row is one line of a table. A hidden row is not printed, but counts for the column widths, so that filtering
// does not shift the columns.
type row struct {
	cells  []string
	hidden bool
}

// showRecords prints records as a table, or as JSON with "-o json". It prints only the records that keep
// accepts, or all records if keep is nil.
func (c *control) showRecords(
	list []record, keep func(record) bool, columns []column, cells func(record) []string,
) error {
	kept := func(r record) bool { return keep == nil || keep(r) }
	if c.printsJSON {
		return c.printJSON(slices.DeleteFunc(slices.Clone(list), func(r record) bool { return !kept(r) }))
	}
	rows := make([]row, len(list))
	for i, r := range list {
		rows[i] = row{cells: cells(r), hidden: !kept(r)}
	}
	c.printTable(columns, rows)
	return nil
}

// printTable prints a header line and the rows.
func (c *control) printTable(columns []column, rows []row) {
	for _, line := range tableLines(columns, rows) {
		c.printf("%s", line)
	}
}

// tableLines returns a header line and a line for each row that is not hidden, with all cells padded to their
// column's width.
func tableLines(columns []column, rows []row) (all []string) {
	titles := make([]string, len(columns))
	for i, col := range columns {
		titles[i] = col.title
	}
	rows = append([]row{{cells: titles}}, rows...)
	widths := make([]int, len(columns))
	for i, col := range columns {
		widths[i] = col.width
		if col.width == 0 {
			widths[i] = longestCell(rows, i) + 2
		}
	}
	for _, r := range rows {
		if r.hidden {
			continue
		}
		var line strings.Builder
		for i, cell := range r.cells {
			line.WriteString(pad(cell, widths[i]))
		}
		all = append(all, line.String())
	}
	return all
}

func longestCell(rows []row, i int) int {
	width := 0
	for _, r := range rows {
		width = max(width, utf8.RuneCountInString(r.cells[i]))
	}
	return width
}

// pad appends spaces to s until it is width characters long.
func pad(s string, width int) string {
	return s + strings.Repeat(" ", max(0, width-utf8.RuneCountInString(s)))
}

// printColumns prints rows without a header, with two blanks between their columns.
func (c *control) printColumns(rows [][]string) {
	widths := map[int]int{}
	for _, row := range rows {
		for i := range row {
			row[i] = console.Sanitize(row[i])
			widths[i] = max(widths[i], utf8.RuneCountInString(row[i]))
		}
	}
	for _, row := range rows {
		for i := range row {
			row[i] = pad(row[i], widths[i])
		}
		c.printf("%s", strings.TrimRight(strings.Join(row, "  "), " "))
	}
}

// printText prints a text as a line, or as a JSON string with "-o json".
func (c *control) printText(text string) error {
	if c.printsJSON {
		return c.printJSON(text)
	}
	c.printf("%s", text)
	return nil
}
