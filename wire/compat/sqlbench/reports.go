package sqlbench

// Reports are ten queries with window functions and common table expressions. Each orders its rows completely.
var Reports = []string{
	// 1: a running total and a moving average
	`WITH daily AS (SELECT o_orderdate AS day, SUM(o_totalprice) AS total FROM orders GROUP BY o_orderdate)
	SELECT day, total, SUM(total) OVER (PARTITION BY YEAR(day) ORDER BY day) AS year_to_date,
		AVG(total) OVER (ORDER BY day RANGE INTERVAL 6 DAY PRECEDING) AS weekly FROM daily ORDER BY day`,
	// 2: the top three of each group
	`WITH ranked AS (SELECT l_suppkey, l_orderkey, l_extendedprice,
		ROW_NUMBER() OVER (PARTITION BY l_suppkey ORDER BY l_extendedprice DESC, l_orderkey, l_linenumber) AS place FROM lineitem)
	SELECT s_name, place, l_orderkey, l_extendedprice FROM ranked JOIN supplier ON s_suppkey = l_suppkey WHERE place <= 3 ORDER BY s_name, place`,
	// 3: the latest row of each group
	`WITH latest AS (SELECT orders.*, ROW_NUMBER() OVER (PARTITION BY o_custkey ORDER BY o_orderdate DESC, o_orderkey DESC) AS age FROM orders)
	SELECT c_mktsegment, o_orderstatus, COUNT(*), SUM(o_totalprice) FROM latest JOIN customer ON c_custkey = o_custkey WHERE age = 1
	GROUP BY c_mktsegment, o_orderstatus ORDER BY c_mktsegment, o_orderstatus`,
	// 4: growth over the previous month and year
	`WITH monthly AS (SELECT l_shipmode, DATE_FORMAT(l_shipdate, '%Y-%m') AS month, SUM(` + revenue + `) AS total FROM lineitem GROUP BY l_shipmode, month)
	SELECT l_shipmode, month, total, total - LAG(total) OVER w AS growth, ROUND(100 * total / LAG(total, 12) OVER w, 1) AS of_last_year
	FROM monthly WINDOW w AS (PARTITION BY l_shipmode ORDER BY month) ORDER BY l_shipmode, month`,
	// 5: shares and ranks over the groups of a join
	`SELECT r_name, n_name, SUM(o_totalprice) AS total, ROUND(100 * SUM(o_totalprice) / SUM(SUM(o_totalprice)) OVER (PARTITION BY r_name), 2) AS share,
		RANK() OVER (ORDER BY SUM(o_totalprice) DESC) AS place
	FROM orders JOIN customer ON c_custkey = o_custkey JOIN nation ON n_nationkey = c_nationkey JOIN region ON r_regionkey = n_regionkey
	GROUP BY r_name, n_name ORDER BY r_name, n_name`,
	// 6: customers by quintiles of recency, frequency and spending
	`WITH totals AS (SELECT o_custkey, MAX(o_orderdate) AS latest, COUNT(*) AS placed, SUM(o_totalprice) AS spent FROM orders GROUP BY o_custkey),
	scores AS (SELECT spent, NTILE(5) OVER (ORDER BY latest, o_custkey) AS r, NTILE(5) OVER (ORDER BY placed, o_custkey) AS f,
		NTILE(5) OVER (ORDER BY spent, o_custkey) AS m FROM totals)
	SELECT r, f, m, COUNT(*), AVG(spent) FROM scores GROUP BY r, f, m ORDER BY r, f, m`,
	// 7: the time between successive rows
	`WITH gaps AS (SELECT o_orderpriority, DATEDIFF(o_orderdate, LAG(o_orderdate) OVER (PARTITION BY o_custkey ORDER BY o_orderdate, o_orderkey)) AS days FROM orders)
	SELECT o_orderpriority, COUNT(days), AVG(days), MAX(days) FROM gaps GROUP BY o_orderpriority ORDER BY o_orderpriority`,
	// 8: retention by cohort, which reads one expression twice
	`WITH activity AS (SELECT DISTINCT o_custkey, YEAR(o_orderdate) AS year FROM orders),
	cohorts AS (SELECT o_custkey, MIN(year) AS cohort FROM activity GROUP BY o_custkey)
	SELECT cohort, year, COUNT(*) AS active, COUNT(*) / FIRST_VALUE(COUNT(*)) OVER (PARTITION BY cohort ORDER BY year) AS retained
	FROM activity JOIN cohorts USING (o_custkey) GROUP BY cohort, year ORDER BY cohort, year`,
	// 9: medians, partitioned by a string
	`WITH numbered AS (SELECT o_clerk, o_totalprice, ROW_NUMBER() OVER (PARTITION BY o_clerk ORDER BY o_totalprice) AS place,
		COUNT(*) OVER (PARTITION BY o_clerk) AS size FROM orders)
	SELECT o_clerk, AVG(o_totalprice) FROM numbered WHERE place IN ((size + 1) DIV 2, (size + 2) DIV 2) GROUP BY o_clerk ORDER BY o_clerk`,
	// 10: a recursive calendar that fills the days without rows
	`WITH RECURSIVE calendar (day) AS (SELECT DATE '1994-01-01' UNION ALL SELECT day + INTERVAL 1 DAY FROM calendar WHERE day < DATE '1995-12-31'),
	returned AS (SELECT l_receiptdate AS day, SUM(l_quantity) AS quantity FROM lineitem WHERE l_returnflag = 'R' AND l_shipmode = 'AIR' GROUP BY l_receiptdate)
	SELECT day, COALESCE(quantity, 0), MAX(quantity) OVER (ORDER BY day ROWS 29 PRECEDING) FROM calendar LEFT JOIN returned USING (day) ORDER BY day`,
}
