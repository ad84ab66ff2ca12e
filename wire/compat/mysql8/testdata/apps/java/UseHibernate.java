import jakarta.persistence.*;
import java.math.BigDecimal;
import java.time.*;
import java.util.*;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.GeneratedColumn;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.cfg.Configuration;
import org.hibernate.type.SqlTypes;

/** Hibernate's schema tools, mappings, HQL and locks. */
public class UseHibernate {
    enum Diet { PLANTS, MEAT }

    @Entity(name = "Zoo") static class Zoo {
        @Id @GeneratedValue(strategy = GenerationType.IDENTITY) Long id;
        @Column(unique = true, length = 20) String name;
        @ManyToOne Zoo parent;
        @OneToMany(mappedBy = "zoo") List<Animal> animals;
        @ElementCollection @OrderColumn List<String> gates = List.of("north", "south");
    }

    @Entity(name = "Animal") @Inheritance(strategy = InheritanceType.JOINED) static class Animal {
        @Id @GeneratedValue Long id;
        @Version int version;
        @ManyToOne Zoo zoo;
        @Column(check = @CheckConstraint(constraint = "weight >= 0")) BigDecimal weight;
        @GeneratedColumn("weight * 2") Double pounds;
        @JdbcTypeCode(SqlTypes.JSON) Map<String, Integer> facts;
        Diet diet = Diet.PLANTS;
        boolean tame = true;
        UUID chip = new UUID(1, -2);
        LocalDateTime born;
        LocalTime fed = LocalTime.NOON;
        Duration sleep = Duration.ofMinutes(90);
        int[] meals = {8, 17};
    }

    @Entity(name = "Bear") static class Bear extends Animal { @Lob String story = "🐼"; }

    static SessionFactory open(String url, String action) {
        return new Configuration().addAnnotatedClasses(Zoo.class, Animal.class, Bear.class).setProperty("hibernate.connection.url", url)
            .setProperty("hibernate.hbm2ddl.auto", action).setProperty("hibernate.hbm2ddl.halt_on_error", true).setProperty("hibernate.jdbc.batch_size", 10)
            .setProperty("hibernate.query.hql.json_functions_enabled", true).buildSessionFactory();
    }

    static final String QUERIES = """
        select id, version, weight, pounds, facts, diet, tame, chip, born, fed, sleep, meals from Animal order by id
        select z.name, size(z.gates), avg(a.weight), count(a) filter (where type(a) = Bear), every(a.tame) from Zoo z left join z.animals a group by z order by z.name
        select id, rank() over (partition by zoo order by weight desc), lag(born) over (order by id), sum(weight) over (order by id rows 1 preceding) from Animal order by id
        with t as (select id id, 0 d from Zoo where parent is null union all select z.id id, t.d + 1 d from t t join Zoo z on z.parent.id = t.id) select id, d from t order by d
        select z.id, h.w from Zoo z left join lateral (select a.weight w from z.animals a order by a.weight desc limit 1) h order by z.parent.id nulls last
        select id from Animal where id < 3 except select id from Bear
        select cast(weight as Float), cast(weight as Integer), str(born), cast(tame as String), id / 2, round(weight, 1) from Animal order by id limit 2 offset 1
        select born + 3 day, born + sleep, (born - datetime 2020-01-01 00:00:00) by hour, extract(week from born), second(born), trunc(born, month), format(born as 'EEE d MMM') from Bear order by id
        select listagg(name, '/') within group (order by name) from Zoo where name ilike '%O%'
        select json_value(facts, '$.legs' returning Integer), json_exists(facts, '$.arms'), json_object('b': born, 't': tame), json_array(id, weight) from Bear order by id
        select a.id, index(m), m from Animal a join lateral unnest(a.meals) m where a.id = 1 order by 2
        select n from generate_series(1, 3) n order by 1""";

    public static void main(String[] args) {
        try (var db = open(args[0], "update")) {
            db.inTransaction(s -> {
                Zoo last = null;
                for (var name : List.of("Köln 🐼", "Oslo", "Bern")) {
                    var zoo = new Zoo();
                    zoo.name = name;
                    zoo.parent = last;
                    s.persist(last = zoo);
                    for (int n = 0; n < 2; n++) {
                        var a = n == 0 ? new Bear() : new Animal();
                        a.zoo = zoo;
                        a.weight = BigDecimal.valueOf(zoo.id * 1025 + n * 333, 2);
                        a.facts = Map.of("legs", 4 - n);
                        a.born = LocalDateTime.of(2020, 2, 28, 23, 0, 1, 123456000).plusDays(zoo.id);
                        s.persist(a);
                    }
                }
            });
            db.inTransaction(s -> List.of("update versioned Bear set weight = weight + 1, story = 'fed' where zoo.name = 'oslo'", "delete Animal where weight > 33",
                "insert Zoo (name) values ('BERN') on conflict do update set name = excluded.name",
                "insert Bear (weight, tame, story) select 1bd, false, name from Zoo where id = 1").forEach(q -> System.out.println(s.createMutationQuery(q).executeUpdate())));
            db.inTransaction(s -> {
                s.find(Zoo.class, 1L, LockModeType.PESSIMISTIC_READ);
                db.inTransaction(o -> System.out.println(o.createQuery("from Zoo order by id", Zoo.class).setMaxResults(1)
                    .setHibernateLockMode(org.hibernate.LockMode.UPGRADE_SKIPLOCKED).getSingleResult().name));
                refused(() -> db.inTransaction(o -> o.find(Zoo.class, 1L, org.hibernate.LockMode.UPGRADE_NOWAIT)));
            });
            refused(() -> db.inTransaction(s -> s.find(Animal.class, 1L).weight = BigDecimal.valueOf(-1)));
            refused(() -> db.inTransaction(s -> s.find(Zoo.class, 1L).name = "oslo"));
        }
        for (var options : List.of("", "?useServerPrepStmts=true", "?useCursorFetch=true&defaultFetchSize=2")) {
            try (var db = open(args[0] + options, "update")) {
                db.getSchemaManager().validateMappedObjects();
                db.inTransaction(s -> QUERIES.lines().forEach(q -> System.out.println(Arrays.deepToString(s.createQuery(q, Object[].class).list().toArray()))));
            }
        }
    }

    static void refused(Runnable work) {
        try {
            work.run();
            throw new AssertionError("succeeded");
        } catch (PersistenceException e) {
            System.out.println(e);
        }
    }
}
