package sqlbench

// revenue is the expression for a line item's revenue.
const revenue = "l_extendedprice * (1 - l_discount)"

const supplierRevenue = `(SELECT l_suppkey AS supplier, SUM(` + revenue + `) AS total FROM lineitem
	WHERE l_shipdate >= DATE '1996-01-01' AND l_shipdate < DATE '1996-01-01' + INTERVAL 3 MONTH GROUP BY l_suppkey)`

const germanStock = `partsupp, supplier, nation WHERE ps_suppkey = s_suppkey AND s_nationkey = n_nationkey AND n_name = 'GERMANY'`

const countryCodes = `SUBSTRING(c_phone, 1, 2) IN ('13', '31', '23', '29', '30', '18', '17')`

// Queries are the 22 queries. Each orders its rows completely, so that results can be compared.
var Queries = []string{
	// 1: one scan into four groups
	`SELECT l_returnflag, l_linestatus, SUM(l_quantity), SUM(l_extendedprice), SUM(` + revenue + `), SUM(` + revenue + ` * (1 + l_tax)),
		AVG(l_quantity), AVG(l_extendedprice), AVG(l_discount), COUNT(*)
	FROM lineitem WHERE l_shipdate <= DATE '1998-12-01' - INTERVAL 90 DAY GROUP BY l_returnflag, l_linestatus ORDER BY l_returnflag, l_linestatus`,
	// 2: a correlated minimum
	`SELECT s_acctbal, s_name, n_name, p_partkey, p_mfgr, s_address, s_phone, s_comment FROM part, supplier, partsupp, nation, region
	WHERE p_partkey = ps_partkey AND s_suppkey = ps_suppkey AND p_size = 15 AND p_type LIKE '%BRASS' AND s_nationkey = n_nationkey
		AND n_regionkey = r_regionkey AND r_name = 'EUROPE' AND ps_supplycost = (SELECT MIN(ps_supplycost) FROM partsupp, supplier, nation, region
			WHERE p_partkey = ps_partkey AND s_suppkey = ps_suppkey AND s_nationkey = n_nationkey AND n_regionkey = r_regionkey AND r_name = 'EUROPE')
	ORDER BY s_acctbal DESC, n_name, s_name, p_partkey LIMIT 100`,
	// 3: the ten largest of many groups
	`SELECT l_orderkey, SUM(` + revenue + `) AS revenue, o_orderdate, o_shippriority FROM customer, orders, lineitem
	WHERE c_mktsegment = 'BUILDING' AND c_custkey = o_custkey AND l_orderkey = o_orderkey AND o_orderdate < DATE '1995-03-15' AND l_shipdate > DATE '1995-03-15'
	GROUP BY l_orderkey, o_orderdate, o_shippriority ORDER BY revenue DESC, o_orderdate, l_orderkey LIMIT 10`,
	// 4: a semi-join
	`SELECT o_orderpriority, COUNT(*) FROM orders WHERE o_orderdate >= DATE '1993-07-01' AND o_orderdate < DATE '1993-07-01' + INTERVAL 3 MONTH
		AND EXISTS (SELECT * FROM lineitem WHERE l_orderkey = o_orderkey AND l_commitdate < l_receiptdate)
	GROUP BY o_orderpriority ORDER BY o_orderpriority`,
	// 5: a join with a cycle
	`SELECT n_name, SUM(` + revenue + `) AS revenue FROM customer, orders, lineitem, supplier, nation, region
	WHERE c_custkey = o_custkey AND l_orderkey = o_orderkey AND l_suppkey = s_suppkey AND c_nationkey = s_nationkey AND s_nationkey = n_nationkey
		AND n_regionkey = r_regionkey AND r_name = 'ASIA' AND o_orderdate >= DATE '1994-01-01' AND o_orderdate < DATE '1994-01-01' + INTERVAL 1 YEAR
	GROUP BY n_name ORDER BY revenue DESC, n_name`,
	// 6: a selective scan
	`SELECT SUM(l_extendedprice * l_discount) FROM lineitem WHERE l_shipdate >= DATE '1994-01-01' AND l_shipdate < DATE '1994-01-01' + INTERVAL 1 YEAR
		AND l_discount BETWEEN 0.06 - 0.01 AND 0.06 + 0.01 AND l_quantity < 24`,
	// 7: an OR over two tables
	`SELECT seller, buyer, shipped, SUM(volume) FROM (
		SELECT n1.n_name AS seller, n2.n_name AS buyer, EXTRACT(YEAR FROM l_shipdate) AS shipped, ` + revenue + ` AS volume
		FROM supplier, lineitem, orders, customer, nation n1, nation n2
		WHERE s_suppkey = l_suppkey AND o_orderkey = l_orderkey AND c_custkey = o_custkey AND s_nationkey = n1.n_nationkey AND c_nationkey = n2.n_nationkey
			AND (n1.n_name = 'FRANCE' AND n2.n_name = 'GERMANY' OR n1.n_name = 'GERMANY' AND n2.n_name = 'FRANCE')
			AND l_shipdate BETWEEN DATE '1995-01-01' AND DATE '1996-12-31') AS trade
	GROUP BY seller, buyer, shipped ORDER BY seller, buyer, shipped`,
	// 8: a join of eight tables
	`SELECT ordered, SUM(CASE WHEN seller = 'BRAZIL' THEN volume ELSE 0 END) / SUM(volume) FROM (
		SELECT EXTRACT(YEAR FROM o_orderdate) AS ordered, ` + revenue + ` AS volume, n2.n_name AS seller
		FROM part, supplier, lineitem, orders, customer, nation n1, nation n2, region
		WHERE p_partkey = l_partkey AND s_suppkey = l_suppkey AND l_orderkey = o_orderkey AND o_custkey = c_custkey AND c_nationkey = n1.n_nationkey
			AND n1.n_regionkey = r_regionkey AND r_name = 'AMERICA' AND s_nationkey = n2.n_nationkey
			AND o_orderdate BETWEEN DATE '1995-01-01' AND DATE '1996-12-31' AND p_type = 'ECONOMY ANODIZED STEEL') AS sales
	GROUP BY ordered ORDER BY ordered`,
	// 9: a join that only a LIKE restricts
	`SELECT seller, ordered, SUM(amount) FROM (
		SELECT n_name AS seller, EXTRACT(YEAR FROM o_orderdate) AS ordered, ` + revenue + ` - ps_supplycost * l_quantity AS amount
		FROM part, supplier, lineitem, partsupp, orders, nation
		WHERE s_suppkey = l_suppkey AND ps_suppkey = l_suppkey AND ps_partkey = l_partkey AND p_partkey = l_partkey AND o_orderkey = l_orderkey
			AND s_nationkey = n_nationkey AND p_name LIKE '%green%') AS profit
	GROUP BY seller, ordered ORDER BY seller, ordered DESC`,
	// 10: wide group keys
	`SELECT c_custkey, c_name, SUM(` + revenue + `) AS revenue, c_acctbal, n_name, c_address, c_phone, c_comment FROM customer, orders, lineitem, nation
	WHERE c_custkey = o_custkey AND l_orderkey = o_orderkey AND o_orderdate >= DATE '1993-10-01' AND o_orderdate < DATE '1993-10-01' + INTERVAL 3 MONTH
		AND l_returnflag = 'R' AND c_nationkey = n_nationkey
	GROUP BY c_custkey, c_name, c_acctbal, c_phone, n_name, c_address, c_comment ORDER BY revenue DESC, c_custkey LIMIT 20`,
	// 11: a subquery in HAVING
	`SELECT ps_partkey, SUM(ps_supplycost * ps_availqty) AS worth FROM ` + germanStock + `
	GROUP BY ps_partkey HAVING SUM(ps_supplycost * ps_availqty) > (SELECT SUM(ps_supplycost * ps_availqty) * 0.001 FROM ` + germanStock + `)
	ORDER BY worth DESC, ps_partkey`,
	// 12: comparisons between columns
	`SELECT l_shipmode, SUM(CASE WHEN o_orderpriority = '1-URGENT' OR o_orderpriority = '2-HIGH' THEN 1 ELSE 0 END),
		SUM(CASE WHEN o_orderpriority <> '1-URGENT' AND o_orderpriority <> '2-HIGH' THEN 1 ELSE 0 END) FROM orders, lineitem
	WHERE o_orderkey = l_orderkey AND l_shipmode IN ('MAIL', 'SHIP') AND l_commitdate < l_receiptdate AND l_shipdate < l_commitdate
		AND l_receiptdate >= DATE '1994-01-01' AND l_receiptdate < DATE '1994-01-01' + INTERVAL 1 YEAR
	GROUP BY l_shipmode ORDER BY l_shipmode`,
	// 13: an outer join, grouped twice
	`SELECT placed, COUNT(*) AS customers FROM (
		SELECT c_custkey, COUNT(o_orderkey) AS placed FROM customer LEFT JOIN orders ON c_custkey = o_custkey AND o_comment NOT LIKE '%special%requests%'
		GROUP BY c_custkey) AS counts
	GROUP BY placed ORDER BY customers DESC, placed DESC`,
	// 14: a selective scan with lookups
	`SELECT 100.00 * SUM(CASE WHEN p_type LIKE 'PROMO%' THEN ` + revenue + ` ELSE 0 END) / SUM(` + revenue + `) FROM lineitem, part
	WHERE l_partkey = p_partkey AND l_shipdate >= DATE '1995-09-01' AND l_shipdate < DATE '1995-09-01' + INTERVAL 1 MONTH`,
	// 15: one derived table, used twice
	`SELECT s_suppkey, s_name, s_address, s_phone, total FROM supplier, ` + supplierRevenue + ` AS earned
	WHERE s_suppkey = supplier AND total = (SELECT MAX(total) FROM ` + supplierRevenue + ` AS others) ORDER BY s_suppkey`,
	// 16: NOT IN and COUNT(DISTINCT)
	`SELECT p_brand, p_type, p_size, COUNT(DISTINCT ps_suppkey) AS suppliers FROM partsupp, part
	WHERE p_partkey = ps_partkey AND p_brand <> 'Brand#45' AND p_type NOT LIKE 'MEDIUM POLISHED%' AND p_size IN (49, 14, 23, 45, 19, 3, 36, 9)
		AND ps_suppkey NOT IN (SELECT s_suppkey FROM supplier WHERE s_comment LIKE '%Customer%Complaints%')
	GROUP BY p_brand, p_type, p_size ORDER BY suppliers DESC, p_brand, p_type, p_size`,
	// 17: a correlated average
	`SELECT SUM(l_extendedprice) / 7.0 FROM lineitem, part WHERE p_partkey = l_partkey AND p_brand = 'Brand#23' AND p_container = 'MED BOX'
		AND l_quantity < (SELECT 0.2 * AVG(l_quantity) FROM lineitem WHERE l_partkey = p_partkey)`,
	// 18: IN over a grouped subquery
	`SELECT c_name, c_custkey, o_orderkey, o_orderdate, o_totalprice, SUM(l_quantity) FROM customer, orders, lineitem
	WHERE o_orderkey IN (SELECT l_orderkey FROM lineitem GROUP BY l_orderkey HAVING SUM(l_quantity) > 300) AND c_custkey = o_custkey AND o_orderkey = l_orderkey
	GROUP BY c_name, c_custkey, o_orderkey, o_orderdate, o_totalprice ORDER BY o_totalprice DESC, o_orderdate, o_orderkey LIMIT 100`,
	// 19: the join condition inside an OR
	`SELECT SUM(` + revenue + `) FROM lineitem, part WHERE
		p_partkey = l_partkey AND p_brand = 'Brand#12' AND p_container IN ('SM CASE', 'SM BOX', 'SM PACK', 'SM PKG') AND l_quantity >= 1 AND l_quantity <= 11
			AND p_size BETWEEN 1 AND 5 AND l_shipmode IN ('AIR', 'AIR REG') AND l_shipinstruct = 'DELIVER IN PERSON'
		OR p_partkey = l_partkey AND p_brand = 'Brand#23' AND p_container IN ('MED BAG', 'MED BOX', 'MED PKG', 'MED PACK') AND l_quantity >= 10 AND l_quantity <= 20
			AND p_size BETWEEN 1 AND 10 AND l_shipmode IN ('AIR', 'AIR REG') AND l_shipinstruct = 'DELIVER IN PERSON'
		OR p_partkey = l_partkey AND p_brand = 'Brand#34' AND p_container IN ('LG CASE', 'LG BOX', 'LG PACK', 'LG PKG') AND l_quantity >= 20 AND l_quantity <= 30
			AND p_size BETWEEN 1 AND 15 AND l_shipmode IN ('AIR', 'AIR REG') AND l_shipinstruct = 'DELIVER IN PERSON'`,
	// 20: nested IN subqueries
	`SELECT s_name, s_address FROM supplier, nation WHERE s_nationkey = n_nationkey AND n_name = 'CANADA' AND s_suppkey IN (
		SELECT ps_suppkey FROM partsupp WHERE ps_partkey IN (SELECT p_partkey FROM part WHERE p_name LIKE 'forest%') AND ps_availqty > (
			SELECT 0.5 * SUM(l_quantity) FROM lineitem WHERE l_partkey = ps_partkey AND l_suppkey = ps_suppkey
				AND l_shipdate >= DATE '1994-01-01' AND l_shipdate < DATE '1994-01-01' + INTERVAL 1 YEAR))
	ORDER BY s_name`,
	// 21: a semi-join and an anti-join
	`SELECT s_name, COUNT(*) AS delays FROM supplier, lineitem l1, orders, nation
	WHERE s_suppkey = l1.l_suppkey AND o_orderkey = l1.l_orderkey AND o_orderstatus = 'F' AND l1.l_receiptdate > l1.l_commitdate
		AND EXISTS (SELECT * FROM lineitem l2 WHERE l2.l_orderkey = l1.l_orderkey AND l2.l_suppkey <> l1.l_suppkey)
		AND NOT EXISTS (SELECT * FROM lineitem l3 WHERE l3.l_orderkey = l1.l_orderkey AND l3.l_suppkey <> l1.l_suppkey AND l3.l_receiptdate > l3.l_commitdate)
		AND s_nationkey = n_nationkey AND n_name = 'SAUDI ARABIA'
	GROUP BY s_name ORDER BY delays DESC, s_name LIMIT 100`,
	// 22: a scalar subquery and an anti-join
	`SELECT code, COUNT(*), SUM(c_acctbal) FROM (
		SELECT SUBSTRING(c_phone, 1, 2) AS code, c_acctbal FROM customer WHERE ` + countryCodes + `
			AND c_acctbal > (SELECT AVG(c_acctbal) FROM customer WHERE c_acctbal > 0.00 AND ` + countryCodes + `)
			AND NOT EXISTS (SELECT * FROM orders WHERE o_custkey = c_custkey)) AS idle
	GROUP BY code ORDER BY code`,
}
