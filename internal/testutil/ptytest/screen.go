package ptytest

import (
	"regexp"
	"strconv"
	"strings"
)

// token matches a control sequence, with its parameter and its final letter, or else one character.
var token = regexp.MustCompile(`(?s)\x1b\[([0-9;?]*)([A-Za-z])|.`)

// render returns the text that a terminal shows after it has received output. It knows the sequences with which the
// client redraws its progress, and ignores all others, such as colours. Long lines are not wrapped.
func render(output string) string {
	rows := [][]rune{nil}
	row, column := 0, 0
	for _, match := range token.FindAllStringSubmatch(output, -1) {
		text, parameter, command := match[0], match[1], match[2]
		switch {
		case text == "\r":
			column = 0
		case text == "\n":
			row, column = row+1, 0
			if row == len(rows) {
				rows = append(rows, nil)
			}
		case command == "A": // The cursor moves up.
			count, _ := strconv.Atoi(parameter) // Without a number, it moves by one row.
			row = max(0, row-max(1, count))
		case command == "J": // The rest of the screen is erased.
			rows = rows[:row+1]
			fallthrough
		case command == "K": // The rest of the row is erased.
			rows[row] = rows[row][:min(column, len(rows[row]))]
		case command == "":
			for len(rows[row]) <= column {
				rows[row] = append(rows[row], ' ')
			}
			rows[row][column] = []rune(text)[0]
			column++
		}
	}
	lines := make([]string, len(rows))
	for i, r := range rows {
		lines[i] = string(r)
	}
	return strings.Join(lines, "\n")
}
