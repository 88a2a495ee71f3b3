package schemafile

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/ianaindex"
)

// standardNames holds IANA's names for the character sets that the two servers call something else.
var standardNames = map[string]string{
	"sjis": "Shift_JIS", "cp932": "Shift_JIS", "ujis": "EUC-JP", "eucjpms": "EUC-JP", "euc_jp": "EUC-JP",
	"euckr": "EUC-KR", "euc_kr": "EUC-KR", "uhc": "EUC-KR", "gb2312": "GBK", "euc_cn": "GBK",
	"koi8r": "KOI8-R", "koi8u": "KOI8-U", "latin9": "ISO-8859-15",
}

var windowsCodePage = regexp.MustCompile(`^(?:win|cp)(12\d\d)$`)

// Recode converts a dump that declares some character set to UTF-8.
func Recode(content, charset string) (string, error) {
	name := windowsCodePage.ReplaceAllString(strings.ToLower(charset), "windows-$1")
	if standard, renamed := standardNames[name]; renamed {
		name = standard
	}
	encoding, err := ianaindex.IANA.Encoding(name)
	if err != nil || encoding == nil {
		return "", fmt.Errorf("the character set %s is not known: want a dump in UTF-8", charset)
	}
	text, err := encoding.NewDecoder().String(content)
	if err != nil || strings.ContainsRune(text, utf8.RuneError) {
		return "", fmt.Errorf("some bytes are not %s, which the dump declares: want a dump in UTF-8", charset)
	}
	return text, nil
}
