// Package envfile reads the files of the option env_files. The daemon, "supvisors check" and "supvisors import" all use
// it, so that they agree on what a file means.
//
// The syntax is what the dotenv libraries have in common:
//
//	# A line that begins with # or ; is a comment.
//	export PLAIN=two words # A comment after a value begins with a blank and #.
//	SINGLE='no escapes, and
//	several lines'
//	DOUBLE="also several lines, and the escapes \n \r \t \" \\ \$"
//
// Lines may end with LF, CRLF or CR. References such as ${NAME} are not expanded.
package envfile
