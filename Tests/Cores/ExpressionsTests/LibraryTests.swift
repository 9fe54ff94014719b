import Expressions
import Testing

@Suite struct LibraryTests {
    private static let conversions = [
        "int('-7') == -7", "int(7.9) == 7", "int(-7.9) == -7", "int(7u) == 7", "uint('7') == 7u",
        "double('1.5') == 1.5", "double(2) == 2.0", "string(7) == '7'", "string(true) == 'true'",
        "string(10.0) == '10'", "string(10.49) == '10.49'", "string(1e6) == '1e+06'",
        "string(123456.0) == '123456'", "string(0.0001) == '0.0001'", "string(1.5e-7) == '1.5e-07'",
        "string(-0.5) == '-0.5'", "string(b'abc') == 'abc'", "bytes('é') == b'é'",
        "string(duration('1h2m3s4ms')) == '3723.004s'", "string(duration('-1500ms')) == '-1.5s'",
        "string(timestamp('2011-08-18T19:03:37.01+01:00')) == '2011-08-18T18:03:37.01Z'",
        "bool('true')", "!bool('F')", "int(timestamp('1970-01-01T00:01:00Z')) == 60",
        "timestamp(60) == timestamp('1970-01-01T00:01:00Z')", "dyn(1) == 1",
        "size('Rook takes 👑') == 12", "'é'.size() == 1", "b'é'.size() == 2", "{'a': 1}.size() == 1",
    ]

    private static let strings = [
        "'Rook'.startsWith('Ro')", "!'Rook'.startsWith('ok')", "'Rook'.endsWith('ok')",
        "'Rook'.contains('oo')", "'Rook'.contains('')", "'Rook'.charAt(3) == 'k'",
        "'Rook'.charAt(4) == ''", "'Rook'.indexOf('o') == 1", "'Rook'.indexOf('o', 2) == 2",
        "'Rook'.indexOf('x') == -1", "'Rook'.lastIndexOf('o') == 2",
        "'Rook'.lastIndexOf('o', 1) == 1", "'a b c'.replace(' ', 'x') == 'axbxc'",
        "'a b c'.replace(' ', 'x', 1) == 'axb c'", "'ab'.replace('', '-') == '-a-b-'",
        "'ab'.replace('', '-', 2) == '-a-b'", "'a b'.replace(' ', 'x', 0) == 'a b'",
        "'a,b,c'.split(',') == ['a', 'b', 'c']", "'a,b,c'.split(',', 2) == ['a', 'b,c']",
        "'a,b'.split(',', 0) == []", "'é👑'.split('') == ['é', '👑']", "''.split(',') == ['']",
        "'tacocat'.substring(4) == 'cat'", "'tacocat'.substring(0, 4) == 'taco'",
        "' \\t a b\\n'.trim() == 'a b'", "'TacoCÆt'.lowerAscii() == 'tacocÆt'",
        "'TacoCæt'.upperAscii() == 'TACOCæT'", "['a', 'b'].join() == 'ab'",
        "['a', 'b'].join('-') == 'a-b'", "'abc'.indexOf('c', 7) == -1",
        "'abc'.lastIndexOf('a', 3) == -1", "''.lastIndexOf('a') == -1",
        #"strings.quote('a"\n') == '"a\\"\\n"'"#,
        "'%d %s %f'.format([1, 'abc', 1.0]) == '1 abc 1.000000'",
        "'%s %s'.format([duration('1m'), timestamp('2000-01-01T00:00:00.000Z')]) "
            + "== '60s 2000-01-01T00:00:00Z'",
        "'%e'.format([3.14]) == '3.140000×10⁰⁰'",
        "'%.2e'.format([-9.99999999e-101]) == '-1.000000×10⁻¹⁰⁰'",
        "'%e'.format([0.0]) == '0.000000×10⁰⁰'",
        "'%.2f%%'.format([2.999]) == '3.00%'", "'%.1f'.format([-1234567.89]) == '-1,234,567.9'",
        "'%.0f %f'.format([999.5, '-Infinity']) == '1,000 -∞'",
        "'%o %b %x %X'.format([8, 9, 255, 255]) == '10 1001 ff FF'",
        "'%x'.format(['ab']) == '6162'",
        "'%s'.format([['a', 1, {'b': 2.5}]]) == '[\"a\", 1, {\"b\":2.500000}]'",
    ]

    private static let patterns = [
        "'abc 123'.find('[0-9]+') == '123'", "'abc 123'.find('xyz') == ''",
        "'123 abc 456'.findAll('[0-9]+') == ['123', '456']",
        "'123 abc 456'.findAll('[0-9]+', 1) == ['123']", "'123 abc 456'.findAll('xyz') == []",
        "'HTTPS'.matches('(?i)^https$')", "!'ftp'.matches('(?i)^https$')", "'xabx'.matches('ab')",
        "matches('ab', 'a' + 'b')",
    ]

    private static let lists = [
        "[1, 2, 3].isSorted()", "['a', 'b', 'b', 'c'].isSorted()", "![2.0, 1.0].isSorted()",
        "[].isSorted()", "[1, 3].sum() == 4", "[1.0, 3.0].sum() == 4.0", "[].sum() == 0",
        "[duration('1m'), duration('1s')].sum() == duration('61s')", "[1, 3].min() == 1",
        "['a', 'c', 'b'].max() == 'c'", "[1, 2, 2, 3].indexOf(2) == 1",
        "[1, 2, 2].lastIndexOf(2) == 2", "[1.0].indexOf(1.1) == -1", "[1, 2].includes(2)",
        "'a'.includes('a')", "lists.range(4) == [0, 1, 2, 3]",
        "[5, 1, 2, 3].reverse() == [3, 2, 1, 5]", "[1, 2, 3, 4].slice(1, 3) == [2, 3]",
        "[1, 2].slice(2, 2) == []", "[[1], [2], [3, [4]]].flatten() == [1, 2, 3, [4]]",
        "[1, [2, [3, [4]]]].flatten(2) == [1, 2, 3, [4]]", "[4, 3, 2, 1].sort() == [1, 2, 3, 4]",
        "['d', 'a', 'b'].sort() == ['a', 'b', 'd']",
        "[-3, 1, -5, -2, 4].sortBy(e, -(e * e)) == [-5, 4, -3, -2, 1]",
        "[-2, 5, -2, 1, 1, 5].distinct() == [-2, 5, 1]", "[[1], [1], [2]].distinct() == [[1], [2]]",
        "[1, 2].first().value() == 1", "[].last().hasValue() == false",
        "sets.contains(['a', 'b'], ['b'])", "!sets.contains(['a', 'b'], ['c'])",
        "sets.equivalent(['c', 'b', 'a'], ['b', 'c', 'a'])", "!sets.equivalent(['a', 'b'], ['b'])",
        "sets.intersects([[1], [2]], [[2]])", "!sets.intersects([], [])",
    ]

    private static let times = [
        "timestamp('2011-08-18T19:03:37.010+01:00').getDate('01:00') == 18",
        "timestamp('2011-08-18T19:03:37.010+01:00').getMonth() == 7",
        "timestamp('2011-08-18T19:03:37.010+01:00').getFullYear('UTC') == 2011",
        "timestamp('2011-08-18T19:03:37.010+01:00').getHours() == 18",
        "timestamp('2011-08-18T19:03:37.010+01:00').getHours('-02:30') == 15",
        "timestamp('2011-08-18T19:03:37.010+01:00').getMinutes() == 3",
        "timestamp('2011-08-18T19:03:37.010+01:00').getSeconds() == 37",
        "timestamp('2011-08-18T19:03:37.010+01:00').getMilliseconds() == 10",
        "timestamp('2011-08-18T19:03:37.010+01:00').getDayOfMonth() == 17",
        "timestamp('2024-12-31T00:00:00Z').getDayOfYear() == 365",
        "timestamp('2024-09-01T00:00:00Z').getDayOfWeek() == 0",
        "timestamp('1969-12-31T23:59:59Z').getDayOfWeek() == 3",
        "timestamp('1969-12-31T23:59:59Z').getSeconds() == 59",
        "duration('1h2m3s4ms').getHours() == 1", "duration('1h2m3s4ms').getMinutes() == 62",
        "duration('1h2m3s4ms').getSeconds() == 3723",
        "duration('1h2m3s4ms').getMilliseconds() == 3723004",
    ]

    private static let quantities = [
        "isQuantity('1.3Gi')", "!isQuantity('1,3G')", "!isQuantity('200K')", "isQuantity('Mi')",
        "quantity('50k').isInteger()", "!quantity('50m').isInteger()",
        "quantity('50k').asInteger() == 50000",
        "quantity('50k').add(quantity('20k')) == quantity('70k')",
        "quantity('50k').add(20) == quantity('50020')",
        "quantity('50k').sub(20000) == quantity('30k')",
        "quantity('50k').sub(quantity('100k')).sign() == -1",
        "quantity('200M').compareTo(quantity('0.2G')) == 0",
        "quantity('50M').compareTo(quantity('50Mi')) == -1",
        "quantity('150Mi').isGreaterThan(quantity('100Mi'))",
        "!quantity('100M').isLessThan(quantity('50M'))",
        "quantity('1500m').asApproximateFloat() == 1.5",
        "quantity(string(5)).isGreaterThan(quantity('0'))",
    ]

    private static let addresses = [
        "isIP('127.0.0.1')", "isIP('::1')", "!isIP('127.0.0.256')", "!isIP(':::1')",
        "!isIP('::ffff:1.2.3.4')", "!isIP('fe80::1%eth0')", "!isIP('01.2.3.4')",
        "!isIP('1:2:3:4:5:6:7')", "!isIP('1::2::3')", "isIP('::')", "isIP('64:ff9b::1.2.3.4')",
        "ip.isCanonical('2001:db8::abcd')", "!ip.isCanonical('2001:DB8::ABCD')",
        "!ip.isCanonical('2001:db8::0:0:0:abcd')", "['127.0.0.1'].all(ip, ip.isCanonical(ip))",
        "string(ip('2001:0:0:1:0:0:0:1')) == '2001:0:0:1::1'", "ip('127.0.0.1').family() == 4",
        "ip('::1').family() == 6", "ip('0.0.0.0').isUnspecified()", "ip('::1').isLoopback()",
        "!ip('192.168.0.1').isLoopback()", "ip('224.0.0.1').isLinkLocalMulticast()",
        "!ip('224.0.1.1').isLinkLocalMulticast()", "ip('ff02::1').isLinkLocalMulticast()",
        "ip('169.254.169.254').isLinkLocalUnicast()", "ip('fe80::1').isLinkLocalUnicast()",
        "!ip('fd80::1').isLinkLocalUnicast()", "ip('192.168.0.1').isGlobalUnicast()",
        "!ip('255.255.255.255').isGlobalUnicast()", "!ip('ff00::1').isGlobalUnicast()",
        "isCIDR('192.168.0.0/16')", "isCIDR('::1/128')", "!isCIDR('192.168.0.0/33')",
        "!isCIDR('::1/129')", "!isCIDR('10.0.0.0/08')",
        "cidr('192.168.0.0/24').containsIP(ip('192.168.0.1'))",
        "!cidr('192.168.0.0/24').containsIP('192.168.1.1')",
        "cidr('0.0.0.0/0').containsIP('1.2.3.4')", "!cidr('::/0').containsIP('1.2.3.4')",
        "cidr('192.168.0.0/16').containsCIDR('192.168.10.0/24')",
        "!cidr('192.168.0.0/24').containsCIDR(cidr('192.168.0.0/16'))",
        "cidr('192.168.0.1/24').ip() == ip('192.168.0.1')",
        "cidr('192.168.0.1/24') != cidr('192.168.0.1/24').masked()",
        "string(cidr('192.168.0.1/24').masked()) == '192.168.0.0/24'",
        "cidr('::1/128').prefixLength() == 128",
    ]

    private static let others = [
        "isURL('https://user:pass@example.com:80/path?query=val#fragment')",
        "isURL('/absolute-path')", "!isURL('https://a:b:c/')", "!isURL('../relative-path')",
        "!isURL('')", "isURL('mailto:root@example.com')", "!isURL('http://[1.2.3.4]/')",
        "!isURL('http://a:80:80/')", "!isURL('http://a b/')", "!isURL('http://a%41/')",
        "isURL('*')", "url('mailto:a') != url('mailto:b')",
        "url('http://a/%2F b!').getEscapedPath() == '//%20b%21'",
        "url('http://a@b@c.d:/').getHostname() == 'c.d'", "url('/path').getScheme() == ''",
        "url('https://example.com:80/').getHost() == 'example.com:80'",
        "url('https://[::1]:80/').getHost() == '[::1]:80'",
        "url('https://[::1]:80/').getHostname() == '::1'",
        "url('https://example.com:80/').getHostname() == 'example.com'",
        "url('https://[::1]:80/').getPort() == '80'", "url('https://example.com/').getPort() == ''",
        "url('https://example.com').getEscapedPath() == ''",
        "url('https://example.com/path with spaces/').getEscapedPath() == '/path%20with%20spaces/'",
        "url('https://example.com/?k1=a&k2=b&k2=c').getQuery() == {'k1': ['a'], 'k2': ['b', 'c']}",
        "url('https://example.com/?with space=a+b%21').getQuery() == {'with space': ['a b!']}",
        "isSemver('1.0.0')", "isSemver('0.1.0-alpha.1+build')", "!isSemver('v1.0')",
        "!isSemver('01.1.1')", "isSemver('v1.0', true)",
        "semver('01.01.01', true) == semver('1.1.1')", "semver('1.2.3').minor() == 2",
        "semver('1.2.3').compareTo(semver('2.0.0')) == -1",
        "semver('1.0.0').isGreaterThan(semver('1.0.0-rc.1'))",
        "semver('1.0.0-rc.2').isLessThan(semver('1.0.0-rc.10'))",
        "semver('1.0.0-1').isLessThan(semver('1.0.0-a'))",
        "!format.dns1123Label().validate('my-label-name').hasValue()",
        "format.dns1123Label().validate('My.Label').hasValue()",
        "!format.named('qualifiedName').value().validate('example.com/Name_1').hasValue()",
        "!format.named('nothing').hasValue()",
        "!format.dns1123LabelPrefix().validate('my-').hasValue()",
        "format.dns1123Label().validate('contains a space').value()[0] == "
            + "\"a lowercase RFC 1123 label must consist of lower case "
            + "alphanumeric characters or '-', and must start and end with an alphanumeric "
            + "character (e.g. 'my-name',  or '123-abc', regex used for "
            + "validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')\"",
        "format.dns1123SubdomainPrefix().validate('mysubdomain.prefix.-') == optional.none()",
        "url('https:://kubernetes.io/').getHostname() != 'test'",
        "semver('1.0.0+a') == semver('1.0.0+b')", "semver('1.0.0-a') != semver('1.0.0-b')",
        "format.dns1123Label().validate('a.b').value() == ['must not contain dots']",
        "format.dns1123LabelPrefix().validate('-').hasValue()",
        "format.dns1123Subdomain().validate(lists.range(128).map(i, 'a').join('.')).value()"
            + " == ['must be no more than 253 bytes']",
        "format.qualifiedName().validate('/').value().map(f, f.substring(0, 11))"
            + " == ['prefix part', 'name part m', 'name part m']",
        "format.qualifiedName().validate('a/b/c').value()[0].startsWith('a qualified name must')",
        "!format.uuid().validate('123E4567-e89b-12d3-a456-426614174000').hasValue()",
        "format.uuid().validate('123e-4567e89b12d3a456426614174000').hasValue()",
        "format.uri().validate('a').value() == ['parse \"a\": invalid URI for request']",
        "format.uuid().validate('1').value() == ['does not match the UUID format']",
    ]

    private static let all =
        conversions + strings + patterns + lists + times + quantities + addresses + others

    @Test(arguments: all)
    func `an expression holds`(_ source: String) throws {
        #expect(try evaluated(source) == true)
    }

    @Test(arguments: [
        ("int('a')", "type conversion error from 'string' to 'int'"),
        (
            "duration('a' + 'b')",
            "type conversion error from 'string' to 'google.protobuf.Duration'"
        ),
        ("timestamp(253402300800)", "timestamp overflow"), ("'a'.reverse()", "no such overload"),
        ("uint(-0.5)", "unsigned integer overflow"),
        ("'a'.indexOf('a', -1)", "index out of range: -1"),
        ("'a'.find('(' + ')' + ')')", "Illegal regex: error parsing regexp: unexpected ): `())`"),
        ("int(1e30)", "integer overflow"), ("uint(-1)", "unsigned integer overflow"),
        ("string([])", "type conversion error from 'list' to 'string'"),
        ("'abc'.charAt(4)", "index out of range: 4"),
        ("'abc'.substring(4)", "index out of range: 4"),
        ("'abc'.substring(2, 1)", "invalid substring range. start: 2, end: 1"),
        ("'abc'.substring(0, 9)", "index out of range: 9"),
        ("'%d'.format([])", "index 0 out of range"),
        (
            "'%d'.format(['a'])",
            "error during formatting: decimal clause can only be used on integers, was given string"
        ),
        (
            "'%f'.format([1])",
            "error during formatting: fixed-point clause can only be used on doubles, was given int"
        ),
        (
            "'%s'.format([[quantity('1')]])",
            "error during formatting: no formatting function for kubernetes.Quantity"
        ),
        (
            "'%y'.format([1])",
            "could not parse formatting clause: unrecognized formatting clause \"y\""
        ),
        ("lists.range(-1)", "lists.range: size must be non-negative, got -1"),
        (
            "lists.range(9223372036854775807)",
            "lists.range: size 9223372036854775807 exceeds maximum allowed (10000000)"
        ),
        ("[].min()", "min called on empty list"),
        ("[1, 'a'].sort()", "list elements must have the same type"),
        ("[[]].sort()", "list elements must be comparable"), ("[1, 'a'].max()", "no such overload"),
        (
            "[1, 2].slice(2, 1)",
            "cannot slice(2, 1), start index must be less than or equal to end index"
        ),
        ("[1, 2].slice(0, 3)", "cannot slice(0, 3), list is length 2"),
        ("[1, 2].slice(-1, 1)", "cannot slice(-1, 1), negative indexes not supported"),
        ("[1].flatten(-1)", "level must be non-negative"),
        ("quantity('50m').asInteger()", "cannot convert value to integer"),
        (
            "ip('a')",
            "IP Address \"a\" parse error during conversion from string: "
                + "ParseAddr(\"a\"): unable to parse IP"
        ),
        ("timestamp('2024-01-01T00:00:00Z').getHours('Mars')", "unknown time zone Mars"),
        ("'a'.matches('(' + ')' + ')')", "error parsing regexp: unexpected ): `())`"),
        ("'a'.charAt('b')", "no such overload"),
    ])
    func `a call that cannot be answered is a fault`(_ source: String, _ message: String) throws {
        #expect(refusal(of: source) == ExpressionFault(.failed, message))
    }
}
