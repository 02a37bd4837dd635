// Package completion has the scripts with which shells complete command lines. A script calls "PROGRAM completion
// words" with the words up to the cursor. The program prints the candidates for the last word, or exits with 1 to
// request the completion of file names.
package completion
