"""SQLAlchemy's Core, ORM and reflection, and Alembic's operations and comparison, on PyMySQL."""
import datetime as dt
import os
import uuid

from alembic.autogenerate import compare_metadata
from alembic.migration import MigrationContext
from alembic.operations import Operations
from sqlalchemy import *
from sqlalchemy import exc, orm
from sqlalchemy.dialects import mysql

Base = orm.declarative_base()


class Team(Base):
    __tablename__ = "team"
    id = Column(Integer, primary_key=True)
    parent = Column(ForeignKey("team.id", ondelete="SET NULL"))
    name = Column(String(20), unique=True, comment="it's shown")
    made = Column(DateTime, server_default=func.now())
    seen = Column(mysql.TIMESTAMP(fsp=6), server_default=text("CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6)"))
    players = orm.relationship("Player", order_by="Player.id", cascade="all, delete")


class Player(Base):
    __tablename__ = "player"
    id = Column(BigInteger, primary_key=True)
    team = Column(ForeignKey("team.id"))
    pay = Column(Numeric(8, 2), CheckConstraint("pay >= 0"))
    yearly = Column(Numeric(10, 2), Computed("pay * 12"))
    role = Column(Enum("back", "wing"), server_default="back")
    fit = Column(Boolean, server_default=true())
    facts = Column(JSON, server_default=text("(json_object())"))
    story, key, rest, photo = Column(Text), Column(Uuid), Column(Interval), Column(LargeBinary)
    __table_args__ = Index("words", story, mysql_prefix="FULLTEXT"), Index("best", pay.desc()), Index("rounded", func.round(pay))


engine = create_engine("mysql+pymysql://" + os.environ["ADDRESS"], pool_pre_ping=True)
Base.metadata.create_all(engine)
with orm.Session(engine) as s, engine.connect() as other:
    for t, name in enumerate(["Bären 🐼", "Owls", "Foxes"]):
        s.add(Team(id=t + 1, parent=t or None, name=name, players=[
            Player(pay=n * 7.25 + t, facts={"n": n, "f": n / 4, "ok": n > 1, "tags": [name]}, story=f"plays for {name}", key=uuid.UUID(int=n),
                   rest=dt.timedelta(seconds=n * .6), photo=bytes([n, 255])) for n in range(3)]))
    s.commit()
    upsert = mysql.insert(Team).values([dict(id=2, name="Hawks"), dict(id=4, name="Cats")])
    tree = select(Team.id, literal(0).label("depth")).where(Team.parent == None).cte(recursive=True)
    tree = tree.union_all(select(Team.id, tree.c.depth + 1).join(tree, Team.parent == tree.c.id))
    top = select(Player.pay).where(Player.team == Team.id).order_by(Player.pay.desc()).limit(1).lateral()
    for change in (
        upsert.on_duplicate_key_update(name=upsert.inserted.name),
        update(Player).where(Player.team == tree.c.id, tree.c.depth == 2).values(pay=Player.pay + tree.c.depth),
        delete(Player).where(Player.team == Team.id, Team.name == "hawks", Player.pay < 2),
    ):
        print(s.connection().execute(change).rowcount)
    s.commit()
    for query in (
        select(Player.__table__), select(tree), select(Team.id, top).outerjoin(top, true()),
        select(Player.id, func.avg(Player.pay).over(partition_by=Player.team, order_by=Player.id, rows=(-1, 0)), func.ntile(3).over(order_by=Player.id)),
        select(cast(Player.pay, Float), cast(Player.yearly, Double), Player.id / 3, Player.id // 3),
        select(Player.facts["n"].as_integer(), Player.facts["f"].as_float(), Player.facts["ok"].as_boolean(), Player.facts["tags", 0].as_string()),
        select(Player.id).where(mysql.match(Player.story, against="+plays -fox*").in_boolean_mode()),
        select(Team.name.regexp_replace("[aä]", "_")).where(Team.name.regexp_match("^[bh]", flags="i")),
        select(Player.team, func.sum(Player.pay)).group_by(func.rollup(Player.team)),
        select(Team.name, func.count(Player.id)).outerjoin(Player).group_by(Team.id),
        except_(select(Team.id), select(Player.team)), intersect_all(select(Team.id), select(Player.team)),
        select(Player.id).where(tuple_(Player.id, Player.team).in_([(1, 1), (2, 2)]) | Player.id.in_([])),
        select(Team.id).where(Team.id == 1).with_for_update(read=True, of=Team),
    ):
        print(sorted(map(repr, s.execute(query))))
    print(other.scalars(select(Team.id).order_by(Team.id).with_for_update(skip_locked=True)).all())
    for mistake in select(Team).with_for_update(nowait=True), insert(Player).values(pay=-1), insert(Team).values(name="x" * 21), insert(Team).values(name="CATS"):
        try:
            with other.begin_nested():
                other.execute(mistake)
        except exc.DBAPIError as error:
            print(type(error).__name__, error.orig)
    for load in orm.joinedload, orm.subqueryload, orm.selectinload:
        s.expunge_all()
        print([[p.id for p in t.players] for t in s.query(Team).options(load(Team.players)).order_by(Team.name).limit(3)])
with orm.Session(engine, twophase=True) as s, s.begin():
    s.delete(s.get(Team, 2))

with engine.begin() as c:
    context = MigrationContext.configure(c)
    assert compare_metadata(context, Base.metadata) == []
    op = Operations(context)
    op.add_column("team", Column("city", String(30), nullable=False, server_default="Łódź"))
    op.alter_column("team", "name", new_column_name="title", existing_type=String(20), type_=String(50))
    op.alter_column("player", "role", server_default="wing")
    op.drop_constraint("player_chk_1", "player", "check")
    op.create_check_constraint("paid", "player", "pay between 0 and 99")
    op.drop_column("player", "photo")
    op.create_table_comment("team", "all teams")
    op.rename_table("player", "athlete")
    i = inspect(c)
    for table in i.get_table_names():
        for get in i.get_columns, i.get_indexes, i.get_foreign_keys, i.get_check_constraints, i.get_table_options:
            print(*get(table), sep="\n")
