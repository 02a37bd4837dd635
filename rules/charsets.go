package rules

import (
	"slices"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
)

// charsets lists the encodings of https://encoding.spec.whatwg.org with all their labels. It replaces
// golang.org/x/text/encoding/htmlindex, whose language tables would add 100 kB to the binary. Big5 is omitted,
// because its tables take 200 kB.
var charsets = []struct {
	page  encoding.Encoding
	names string
}{
	{page: unicode.UTF8, names: "unicode-1-1-utf-8 unicode11utf8 unicode20utf8 utf-8 utf8 x-unicode20utf8"},
	{page: charmap.CodePage866, names: "866 cp866 csibm866 ibm866"},
	{
		page:  charmap.ISO8859_2,
		names: "csisolatin2 iso-8859-2 iso-ir-101 iso8859-2 iso88592 iso_8859-2 iso_8859-2:1987 l2 latin2",
	},
	{
		page:  charmap.ISO8859_3,
		names: "csisolatin3 iso-8859-3 iso-ir-109 iso8859-3 iso88593 iso_8859-3 iso_8859-3:1988 l3 latin3",
	},
	{
		page:  charmap.ISO8859_4,
		names: "csisolatin4 iso-8859-4 iso-ir-110 iso8859-4 iso88594 iso_8859-4 iso_8859-4:1988 l4 latin4",
	},
	{
		page:  charmap.ISO8859_5,
		names: "csisolatincyrillic cyrillic iso-8859-5 iso-ir-144 iso8859-5 iso88595 iso_8859-5 iso_8859-5:1988",
	},
	{
		page: charmap.ISO8859_6,
		names: "arabic asmo-708 csiso88596e csiso88596i csisolatinarabic ecma-114 iso-8859-6 iso-8859-6-e " +
			"iso-8859-6-i iso-ir-127 iso8859-6 iso88596 iso_8859-6 iso_8859-6:1987",
	},
	{
		page: charmap.ISO8859_7,
		names: "csisolatingreek ecma-118 elot_928 greek greek8 iso-8859-7 iso-ir-126 iso8859-7 iso88597 " +
			"iso_8859-7 iso_8859-7:1987 sun_eu_greek",
	},
	{
		page: charmap.ISO8859_8,
		names: "csiso88598e csisolatinhebrew hebrew iso-8859-8 iso-8859-8-e iso-ir-138 iso8859-8 iso88598 " +
			"iso_8859-8 iso_8859-8:1988 visual",
	},
	{page: charmap.ISO8859_8I, names: "csiso88598i iso-8859-8-i logical"},
	{page: charmap.ISO8859_10, names: "csisolatin6 iso-8859-10 iso-ir-157 iso8859-10 iso885910 l6 latin6"},
	{page: charmap.ISO8859_13, names: "iso-8859-13 iso8859-13 iso885913"},
	{page: charmap.ISO8859_14, names: "iso-8859-14 iso8859-14 iso885914"},
	{page: charmap.ISO8859_15, names: "csisolatin9 iso-8859-15 iso8859-15 iso885915 iso_8859-15 l9"},
	{page: charmap.ISO8859_16, names: "iso-8859-16"},
	{page: charmap.KOI8R, names: "cskoi8r koi koi8 koi8-r koi8_r"},
	{page: charmap.KOI8U, names: "koi8-ru koi8-u"},
	{page: charmap.Macintosh, names: "csmacintosh mac macintosh x-mac-roman"},
	{page: charmap.Windows874, names: "dos-874 iso-8859-11 iso8859-11 iso885911 tis-620 windows-874"},
	{page: charmap.Windows1250, names: "cp1250 windows-1250 x-cp1250"},
	{page: charmap.Windows1251, names: "cp1251 windows-1251 x-cp1251"},
	{
		page: charmap.Windows1252,
		names: "ansi_x3.4-1968 ascii cp1252 cp819 csisolatin1 ibm819 iso-8859-1 iso-ir-100 iso8859-1 iso88591 " +
			"iso_8859-1 iso_8859-1:1987 l1 latin1 us-ascii windows-1252 x-cp1252",
	},
	{page: charmap.Windows1253, names: "cp1253 windows-1253 x-cp1253"},
	{
		page: charmap.Windows1254,
		names: "cp1254 csisolatin5 iso-8859-9 iso-ir-148 iso8859-9 iso88599 iso_8859-9 iso_8859-9:1989 l5 " +
			"latin5 windows-1254 x-cp1254",
	},
	{page: charmap.Windows1255, names: "cp1255 windows-1255 x-cp1255"},
	{page: charmap.Windows1256, names: "cp1256 windows-1256 x-cp1256"},
	{page: charmap.Windows1257, names: "cp1257 windows-1257 x-cp1257"},
	{page: charmap.Windows1258, names: "cp1258 windows-1258 x-cp1258"},
	{page: charmap.MacintoshCyrillic, names: "x-mac-cyrillic x-mac-ukrainian"},
	{
		page:  simplifiedchinese.GBK,
		names: "chinese csgb2312 csiso58gb231280 gb2312 gb_2312 gb_2312-80 gbk iso-ir-58 x-gbk",
	},
	{page: simplifiedchinese.GB18030, names: "gb18030"},
	{page: japanese.EUCJP, names: "cseucpkdfmtjapanese euc-jp x-euc-jp"},
	{page: japanese.ISO2022JP, names: "csiso2022jp iso-2022-jp"},
	{page: japanese.ShiftJIS, names: "csshiftjis ms932 ms_kanji shift-jis shift_jis sjis windows-31j x-sjis"},
	{
		page: korean.EUCKR,
		names: "cseuckr csksc56011987 euc-kr iso-ir-149 korean ks_c_5601-1987 ks_c_5601-1989 ksc5601 " +
			"ksc_5601 windows-949",
	},
	{page: encoding.Replacement, names: "csiso2022kr hz-gb-2312 iso-2022-cn iso-2022-cn-ext iso-2022-kr replacement"},
	{page: unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), names: "unicodefffe utf-16be"},
	{
		page:  unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM),
		names: "csunicode iso-10646-ucs-2 ucs-2 unicode unicodefeff utf-16 utf-16le",
	},
	{page: charmap.XUserDefined, names: "x-user-defined"},
}

// lookupCharset returns the encoding with the given lower-case label, or nil if the label is unknown.
func lookupCharset(name string) encoding.Encoding {
	for _, c := range charsets {
		if slices.Contains(strings.Fields(c.names), name) {
			return c.page
		}
	}
	return nil
}
