package cipher

import "testing"

// TestCrypt compares Crypt with results from the C library.
func TestCrypt(t *testing.T) {
	for _, c := range []struct{ password, salt, want string }{
		{"Ejw6/wVRMwwmHRH$l/6I3a1WwlqmsF", "iA", "iA2uwcNO0uC0Y"},
		{"Ejw6/wVRMwwmHRH$l/6I3a1WwlqmsF", "$1$", "$1$$GDaMIXNbSZSCffg/RGBjd0"},
		{"Ejw6/wVRMwwmHRH$l/6I3a1WwlqmsF", "$5$rounds=1100$Vraplg", "$5$rounds=1100$Vraplg$GTU6QAzPwyn1UxDqc7jZ5iv0fwbl2rhCHC.dPuV70a0"},
		{"Ejw6/wVRMwwmHRH$l/6I3a1WwlqmsF", "$6$rounds=1100$Rf1XIdBPWYD6xx9g6o$", "$6$rounds=1100$Rf1XIdBPWYD6xx9g$xQrn0Hx5vLE8WFyI6LEMTdL10bSrXRZOluwVeymwZIkyxMiq/PLytX3dHLbT1SqfYV8hoQNrpCQkUZYfsL.qu0"},
		{"0ZqpD33keX S2b.7B2N", "oZ", "oZ0HjnaBy2oDU"},
		{"0ZqpD33keX S2b.7B2N", "$1$VH3fciFkk$", "$1$VH3fciFk$3O/oftWvHOsNC76Bi97ks/"},
		{"0ZqpD33keX S2b.7B2N", "$5$rounds=5$BWrSarVaf/pc", "*0"},
		{"0ZqpD33keX S2b.7B2N", "$6$F5evhhXy050j$", "$6$F5evhhXy050j$MZfaldpKuKiMNMmnFvf5I0fho93LDUDknolden17dpwoHBYI5vn3DyrQyBvRQuYN49Bhp5VNmc4sYxHLI9a7A1"},
		{"uacKiLcjVakB1Eb QWSdLrABdeQsJ8fP", "$5$rounds=5$Xf8gE", "*0"},
		{"uacKiLcjVakB1Eb QWSdLrABdeQsJ8fP", "$6$rounds=1100$WvgpZpo2o$", "$6$rounds=1100$WvgpZpo2o$E.8lu2QNMo0wDrHnrEnDiL7liXpPNyOib8FVAJ/P27cSRIiwDvXftGVvo/9BTWg8xeBtvgxX55w12R4HVGMjY."},
		{"NDDJSXE.yn4WTW$q4wd.5E3D46x2", "$6$K3juk3r4jzcppu0TPW$", "$6$K3juk3r4jzcppu0T$vesQAgBUAdiHWmdKybPqogHY/Y38bRmOkf2QUKFI.WMmRmy3Tyki/0J67f8eQ1SfZ9WeaH.7x1WooRPS2J3Jh1"},
		{"Im!FJ8a!!.", "$5$rounds=1100$1dbxVwUOhA", "$5$rounds=1100$1dbxVwUOhA$fjdSqN/FrTUNUICLK5hwY8aCnHvch7vtXHihrsN.iR0"},
		{"!hTj8hOaMH08!mC5Ozp", "$5$lwN.jj", "$5$lwN.jj$m6Z7s4TggTEiOACBoLt0ANA/yFgxCo/CvJ0wicGYKu5"},
		{"nYFrZG6TeK51M/IUmRdfDhXL", "$5$5Z0nbjgXp7xVXT.", "$5$5Z0nbjgXp7xVXT.$yAYhD0Emd/avlrNcrUHOA/BiR/faE7mVwGKZfd11et3"},
		{"hello\x00more", "ab", "abl0JrMf6tlhw"},
		{"hello", "a:", "*0"},
	} {
		if have := Crypt([]byte(c.password), c.salt); have != c.want {
			t.Errorf("%q with %q is %s, want %s", c.password, c.salt, have, c.want)
		}
	}
}
