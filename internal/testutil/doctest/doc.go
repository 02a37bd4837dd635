// Package doctest keeps the generated sections of the manual and the man pages equal to the tables in the code.
package doctest
